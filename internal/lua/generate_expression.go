package lua

import (
	"math"
	"math/bits"
	"slices"
)

// push evaluates an expression into a new register, and returns that.
func (g *generator) push(e *expr) int {
	g.evaluate(e, g.free)
	return g.reserve(1)
}

// operand returns a register that holds the value of an expression. A local is used in place, so the instruction sees
// what a later operand has assigned to it, as in Lua.
func (g *generator) operand(e *expr) int {
	if e.kind == exprLocal {
		return e.variable.register
	}
	return g.push(e)
}

// pushMultiple evaluates a call or "..." to a number of values, or to MultipleResults.
func (g *generator) pushMultiple(e *expr, values int) {
	if e.kind == exprCall {
		g.call(opCall, e, values)
	} else {
		g.at = e.position
		g.emit(opVararg, g.free, values+1, 0, 0)
	}
	g.reserve(max(values, 0))
}

// pushAll evaluates a list with all values of its last expression, and returns their number or MultipleResults.
func (g *generator) pushAll(list []*expr) int {
	for i, e := range list {
		if i == len(list)-1 && e.isMultiple() {
			g.pushMultiple(e, MultipleResults)
			return MultipleResults
		}
		g.push(e)
	}
	return len(list)
}

// pushExactly evaluates a list, and drops values or adds nils so that n remain.
func (g *generator) pushExactly(list []*expr, n int) {
	end := g.free + n
	for i, e := range list {
		if i == len(list)-1 && e.isMultiple() {
			g.pushMultiple(e, max(n-i, 0))
		} else {
			g.push(e)
		}
	}
	if g.free < end {
		g.emit(opNil, g.reserve(end-g.free), end-1, 0, 0)
	}
	g.free = end
}

// evaluate puts the value of an expression into a register, which is a local or the first free one. A local is written
// only by the last instruction, because the expression may read it or fail. No register stays reserved.
func (g *generator) evaluate(e *expr, to int) {
	g.descend(e)
	free := g.free
	switch e.kind {
	case exprConstant, exprVararg, exprLocal, exprUpvalue, exprGlobal:
		g.load(e, to)
	case exprSingle:
		g.evaluate(e.left, to)
	case exprFunction:
		g.closure(e, to)
	case exprIndex:
		p := g.place(g.operand(e.left), e.right)
		g.at = e.position
		g.emit(p.get, to, p.table, p.key, p.x)
		g.describe(p.table, e.left)
	case exprArithmetic:
		g.arithmetic(e, to)
	case exprNegate, exprNot, exprLength:
		operand := g.operand(e.left)
		g.at = e.position
		g.emit(opNegate+opcode(e.kind-exprNegate), to, operand, 0, 0)
		g.describe(operand, e.left)
	case exprConcat:
		g.concat(e, to)
	case exprCall, exprTable, exprAnd, exprOr:
		g.build(e)
		if to != free {
			g.emit(opMove, to, free, 0, 0)
		}
	default:
		trues := g.branch(e, true, nil)
		g.emit(opBool, to, 0, 0, 1)
		g.land(trues...)
		g.emit(opBool, to, 1, 0, 0)
	}
	g.free = free
	g.depth--
}

// load evaluates an expression that has no operands.
func (g *generator) load(e *expr, to int) {
	g.at = e.position
	switch {
	case e.kind == exprVararg:
		g.emit(opVararg, to, 2, 0, 0)
	case e.kind == exprLocal:
		g.emit(opMove, to, e.variable.register, 0, 0)
	case e.kind == exprUpvalue && e.variable.isShared():
		g.emit(opGetUpvalue, to, slices.Index(g.node.upvalues, e.variable), 0, 0)
	case e.kind == exprUpvalue:
		g.emit(opGetCopy, to, slices.Index(g.node.upvalues, e.variable), 0, 0)
	case e.kind == exprGlobal:
		g.emit(opGetGlobal, to, 0, 0, g.constant(e.value))
	default:
		g.emit(opConstant, to, 0, 0, g.constant(e.value))
	}
}

// build evaluates an expression that needs the first free register for intermediate values, and leaves its value there.
func (g *generator) build(e *expr) {
	switch e.kind {
	case exprCall:
		g.pushMultiple(e, 1)
	case exprTable:
		g.table(e)
	default:
		var ends []int
		if e.kind == exprOr && e.left.kind == exprAnd {
			// In "a and b or c", the value of a is never the result.
			skips := g.branch(e.left.left, false, nil)
			ends = g.decide(e.left.right, true)
			g.land(skips...)
		} else {
			ends = g.decide(e.left, e.kind == exprOr)
		}
		g.push(e.right)
		g.land(ends...)
	}
}

// decide evaluates an operand of "and" or "or" into the first free register, and jumps if its truth is the given one.
func (g *generator) decide(e *expr, when bool) []int {
	g.free = g.push(e)
	return []int{g.emit(opTest, g.free, 0, flag(when), 0)}
}

func flag(b bool) int {
	if b {
		return 1
	}
	return 0
}

// place is a field whose table and key have been evaluated: the opcodes and the operands that access it.
type place struct {
	get, set      opcode
	table, key, x int
}

func (g *generator) place(table int, key *expr) place {
	if key.kind == exprConstant {
		if key.value.isString() && len(key.value.text()) <= bytesPerStep {
			return place{opGetField, opSetField, table, 0, g.constant(key.value)}
		}
		if i := arrayIndex(key.value); i >= 0 && i < math.MaxInt32 {
			return place{opGetItem, opSetItem, table, 0, i + 1}
		}
	}
	return place{opGetTable, opSetTable, table, g.operand(key), 0}
}

func (g *generator) arithmetic(e *expr, to int) {
	op, left, right, x := opAdd+opcode(e.operator), 0, 0, 0
	if !e.left.isNumeral() {
		left = g.operand(e.left)
	}
	if e.right.isNumeral() {
		op, x = opAddK+opcode(e.operator), g.constant(e.right.value)
	} else {
		right = g.operand(e.right)
	}
	if e.left.isNumeral() { // last, so that it takes no register while the right operand is evaluated
		left = g.operand(e.left)
	}
	g.at = e.position
	g.emit(op, to, left, right, x)
	g.describe(left, e.left)
	g.describe(right, e.right)
}

// concat joins a whole chain a .. b .. c with one instruction.
func (g *generator) concat(e *expr, to int) {
	var parts []*expr
	rest := e
	for ; rest.kind == exprConcat; rest = rest.right {
		parts = append(parts, rest.left)
		e = rest
	}
	parts = append(parts, rest)
	first := g.free
	for _, part := range parts {
		g.push(part)
	}
	g.at = e.position
	g.emit(opConcat, to, first, g.free-1, 0)
	for i, part := range parts {
		g.describe(first+i, part)
	}
}

// call generates a call whose results start at the first free register. It does not reserve them.
func (g *generator) call(op opcode, e *expr, results int) {
	base := g.free
	if e.right == nil {
		g.push(e.left)
	} else {
		object := g.operand(e.left)
		g.free, g.at = base, e.right.position
		g.emit(opMethod, g.reserve(2), object, 0, g.constant(e.right.value))
		g.describe(object, e.left)
	}
	args := g.pushAll(e.list)
	if args != MultipleResults {
		args = g.free - base - 1
	}
	g.free, g.at = base, e.position
	g.emit(op, base, args+1, results+1, 0)
	if e.right == nil {
		g.describe(base, e.left)
	} else {
		g.describeAs(base, nameMethod, e.right.value.text())
	}
}

func (g *generator) closure(e *expr, to int) {
	child := generateFunction(g.unit, e.function)
	for _, v := range e.function.upvalues {
		if i := slices.Index(g.node.upvalues, v); i >= 0 {
			child.captures = append(child.captures, capture{inheritUpvalue, uint8(i)})
		} else if v.isShared() {
			child.captures = append(child.captures, capture{shareLocal, uint8(v.register)})
		} else {
			child.captures = append(child.captures, capture{copyLocal, uint8(v.register)})
		}
	}
	g.at = e.position
	g.emit(opClosure, to, 0, 0, len(g.proto.children))
	g.proto.children = append(g.proto.children, child)
}

// itemsPerBatch is the number of list items that a constructor keeps in registers before it stores them.
const itemsPerBatch = 50

func (g *generator) table(e *expr) {
	g.at = e.position
	table := g.reserve(1)
	create := g.emit(opNewTable, table, 0, 0, 0)
	items, stored, keyed := 0, 0, 0
	flush := func(count int) {
		g.emit(opSetList, table, count+1, 0, stored)
		stored, g.free = items, table+1
	}
	for i, f := range e.fields {
		switch {
		case f.key != nil:
			free := g.free
			p := g.place(table, f.key)
			value := g.operand(f.value)
			g.free, g.at.line = free, f.line
			g.emit(p.set, value, table, p.key, p.x)
			keyed++
		case i == len(e.fields)-1 && f.value.isMultiple():
			g.pushMultiple(f.value, MultipleResults)
			flush(MultipleResults)
		default:
			g.push(f.value)
			items++
			if items-stored == itemsPerBatch {
				flush(itemsPerBatch)
			}
		}
	}
	if items > stored {
		flush(items - stored)
	}
	g.proto.code[create].b = uint8(bits.Len(uint(powerOfTwo(keyed))))
	g.proto.code[create].x = int32(constructorSize(items))
}

// constructorSize rounds a number of list items up to four significant bits. Lua sizes the array part like that, which
// shows in the length of a list with holes.
func constructorSize(items int) int {
	unit := 1 << max(bits.Len(uint(items))-4, 0)
	return (items + unit - 1) / unit * unit
}
