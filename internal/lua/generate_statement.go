package lua

import "slices"

func (g *generator) statements(list []statement) {
	for _, s := range list {
		s.generate(g)
		g.free = len(g.locals)
	}
}

// block generates statements in a scope of their own, which starts with the given variables.
func (g *generator) block(list []statement, variables ...*variable) {
	outer := g.reserve(len(variables))
	g.bind(variables...)
	g.statements(list)
	g.dropLocals(outer)
}

func (s *doStatement) generate(g *generator) { g.block(s.body) }

func (s *callStatement) generate(g *generator) { g.call(opCall, s.call, 0) }

func (s *localStatement) generate(g *generator) {
	g.pushExactly(s.values, len(s.variables))
	g.bind(s.variables...)
}

func (s *localFunction) generate(g *generator) {
	register := g.reserve(1)
	g.bind(s.variable)
	g.evaluate(s.function, register)
}

func (s *returnStatement) generate(g *generator) {
	first := g.free
	switch {
	case len(s.values) == 1 && s.values[0].kind == exprCall:
		g.call(opTailCall, s.values[0], MultipleResults)
		g.emit(opReturn, first, 0, 0, 0) // reached if the callee is a Go function
	case len(s.values) == 1 && !s.values[0].isMultiple():
		g.emit(opReturn, g.operand(s.values[0]), 2, 0, 0)
	default:
		g.emit(opReturn, first, g.pushAll(s.values)+1, 0, 0)
	}
}

// generate follows Lua's order: the tables and keys of the targets from left to right, then the values from left to
// right, and then the assignments from right to left.
func (s *assignment) generate(g *generator) {
	places := make([]place, len(s.targets))
	for i, target := range s.targets {
		switch target.kind {
		case exprIndex:
			places[i] = g.place(g.operand(target.left), target.right)
		case exprLocal:
			g.preserve(places[:i], target.variable.register)
		}
	}
	store := func(i, register int) {
		g.at.line = s.line
		g.store(s.targets[i], places[i], register)
	}
	first, remaining := g.free, len(s.targets)
	if len(s.values) == len(s.targets) { // the last value needs no register of its own
		remaining--
		for _, e := range s.values[:remaining] {
			g.push(e)
		}
		if target := s.targets[remaining]; target.kind == exprLocal {
			g.evaluate(s.values[remaining], target.variable.register)
		} else {
			store(remaining, g.operand(s.values[remaining]))
		}
	} else {
		g.pushExactly(s.values, remaining)
	}
	for i := remaining - 1; i >= 0; i-- {
		store(i, first+i)
	}
}

// preserve copies a local that will be assigned before the places that use it, as in "t[i], i = 1, 2".
func (g *generator) preserve(places []place, local int) {
	duplicate := noRegister
	redirect := func(register *int) {
		if *register != local {
			return
		}
		if duplicate == noRegister {
			duplicate = g.reserve(1)
			g.emit(opMove, duplicate, local, 0, 0)
		}
		*register = duplicate
	}
	for i := range places {
		if p := &places[i]; p.get != opMove { // the zero place belongs to a target that is not a field
			redirect(&p.table)
			if p.get == opGetTable {
				redirect(&p.key)
			}
		}
	}
}

// store assigns a register to a variable, or to a field whose place has been evaluated.
func (g *generator) store(target *expr, p place, register int) {
	switch target.kind {
	case exprLocal:
		g.emit(opMove, target.variable.register, register, 0, 0)
	case exprUpvalue:
		g.emit(opSetUpvalue, register, slices.Index(g.node.upvalues, target.variable), 0, 0)
	case exprGlobal:
		g.emit(opSetGlobal, register, 0, 0, g.constant(target.value))
	default:
		g.emit(p.set, register, p.table, p.key, p.x)
		g.describe(p.table, target.left)
	}
}

func (s *ifStatement) generate(g *generator) {
	var ends []int
	for i, body := range s.bodies {
		var skips []int
		if i < len(s.conditions) {
			skips = g.branch(s.conditions[i], false, nil)
		}
		g.block(body)
		if i < len(s.bodies)-1 {
			ends = append(ends, g.jump())
		}
		g.land(skips...)
	}
	g.land(ends...)
}

// loop generates a loop, whose break statements lead to the instruction after it.
func (g *generator) loop(generate func()) {
	outer := len(g.locals)
	g.loops = append(g.loops, loopScope{locals: outer})
	generate()
	g.land(g.loops[len(g.loops)-1].breaks...)
	g.loops, g.locals = g.loops[:len(g.loops)-1], g.locals[:outer]
}

func (*breakStatement) generate(g *generator) {
	loop := &g.loops[len(g.loops)-1]
	g.closeLocals(loop.locals)
	loop.breaks = append(loop.breaks, g.jump())
}

func (s *whileLoop) generate(g *generator) {
	g.loop(func() {
		start := len(g.proto.code)
		exits := g.branch(s.condition, false, nil)
		g.block(s.body)
		g.jumpBack(opLoop, 0, 0, start)
		g.land(exits...)
	})
}

func (s *repeatLoop) generate(g *generator) {
	g.loop(func() {
		start, outer := len(g.proto.code), len(g.locals)
		g.statements(s.body)
		exits := g.branch(s.condition, true, nil)
		g.closeLocals(outer)
		g.jumpBack(opLoop, 0, 0, start)
		g.land(exits...)
		g.dropLocals(outer)
	})
}

func (s *numericFor) generate(g *generator) {
	g.loop(func() {
		base := g.free
		for _, e := range s.values {
			g.push(e)
			g.bind(nil)
		}
		g.at.line = s.line
		prepare := g.emit(opForPrepare, base, 0, 0, 0)
		g.block(s.body, s.variable)
		g.land(prepare)
		g.jumpBack(opForLoop, base, 0, prepare+1)
	})
}

func (s *genericFor) generate(g *generator) {
	g.loop(func() {
		base := g.free
		g.pushExactly(s.values, loopPosition)
		g.pushExactly(nil, 1)
		g.bind(make([]*variable, loopVariables)...)
		g.free = g.reserve(3) // room to call the iterator
		entry := g.jump()
		g.block(s.body, s.variables...)
		g.land(entry)
		g.at.line = s.line
		g.jumpBack(opIterate, base, len(s.variables), entry+1)
	})
}
