package lua

import "math"

// execute runs the innermost Lua function of the running thread, until the function that Go code called returns or the
// thread yields.
func execute(s *State) {
	t := s.thread
	for step(s, t, executeFast(s, t)) {
	}
}

// executeFast runs instructions until one needs more than its common case: an allocation, a metamethod, a call of a Go
// function, an error or a poll. It returns that instruction, not yet executed, for step.
//
// The function is one long switch that calls nothing but inlined helpers, because any real call would make the Go
// compiler keep the loop's variables in memory instead of in registers.
func executeFast(s *State, t *Thread) *instruction {
enter:
	f := t.frame()
	p := f.function.proto
	code, pc := p.code, f.pc
	r := (*[window]Value)(t.stack[f.base:])
	for {
		in := &code[pc]
		pc++
		switch in.op {
		case opMove:
			r[in.a] = r[in.b]
			continue
		case opConstant:
			r[in.a] = p.constants[in.x]
			continue
		case opNil:
			for i := int(in.b); i >= int(in.a); i-- {
				r[uint8(i)] = Value{}
			}
			continue
		case opBool:
			r[in.a] = Bool(in.b != 0)
			pc += int(in.x)
			continue
		case opGetCopy:
			r[in.a] = f.function.upvalues[in.b]
			continue
		case opGetUpvalue:
			r[in.a] = *f.function.upvalues[in.b].upvalue().value
			continue
		case opSetUpvalue:
			*f.function.upvalues[in.b].upvalue().value = r[in.a]
			continue
		case opGetGlobal:
			key := p.constants[in.x]
			if n := f.function.env.candidate(key); n != nil && n.holds(key) {
				r[in.a] = n.value
				continue
			}

		case opGetTable:
			object, key := r[in.b], r[in.c]
			if !object.isTable() {
				break
			}
			table := object.table()
			if key.isNumber() {
				if i := int(key.number()); float64(i) == key.number() && uint(i-1) < uint(len(table.array)) {
					if v := table.array[i-1]; table.meta == nil || !v.IsNil() {
						r[in.a] = v
						continue
					}
				}
			} else if key.stringHash() != 0 {
				if n := table.candidate(key); n != nil && n.holds(key) {
					r[in.a] = n.value
					continue
				}
			}
		case opGetField:
			if object, key := r[in.b], p.constants[in.x]; object.isTable() {
				if n := object.table().candidate(key); n != nil && n.holds(key) {
					r[in.a] = n.value
					continue
				} else if n == nil && object.table().meta == nil {
					r[in.a] = Value{}
					continue
				}
			}
		case opGetItem:
			if object := r[in.b]; object.isTable() && uint(in.x-1) < uint(len(object.table().array)) {
				if v := object.table().array[uint(in.x-1)]; object.table().meta == nil || !v.IsNil() {
					r[in.a] = v
					continue
				}
			}
		case opSetTable:
			object, key := r[in.b], r[in.c]
			if !object.isTable() {
				break
			}
			table := object.table()
			if key.isNumber() {
				if i := int(key.number()); float64(i) == key.number() && uint(i-1) < uint(len(table.array)) {
					if slot := &table.array[i-1]; table.overwrites(slot) {
						*slot = r[in.a]
						continue
					}
				}
			} else if key.stringHash() != 0 {
				if n := table.candidate(key); n != nil && n.holds(key) && !table.readonly {
					n.value = r[in.a]
					continue
				}
			}
		case opSetField:
			if object, key := r[in.b], p.constants[in.x]; object.isTable() && !object.table().readonly {
				table := object.table()
				if n := table.candidate(key); n != nil && n.holds(key) {
					n.value = r[in.a]
					continue
				} else if n == nil && table.meta == nil && int(table.used) < len(table.nodes) && r[in.a].Truthy() {
					table.link(key, r[in.a], key.stringHash())
					continue
				}
			}
		case opSetItem:
			if object := r[in.b]; object.isTable() && uint(in.x-1) < uint(len(object.table().array)) {
				if slot := &object.table().array[uint(in.x-1)]; object.table().overwrites(slot) {
					*slot = r[in.a]
					continue
				}
			}

		case opAdd: // NaN needs operator.apply, as for opMultiply
			if x, y := &r[in.b], &r[in.c]; x.isNumber() && y.isNumber() && !math.IsNaN(x.number()) {
				r[in.a] = Number(x.number() + y.number())
				continue
			}
		case opSubtract:
			if x, y := &r[in.b], &r[in.c]; x.isNumber() && y.isNumber() {
				r[in.a] = Number(x.number() - y.number())
				continue
			}
		case opMultiply:
			if x, y := &r[in.b], &r[in.c]; x.isNumber() && y.isNumber() && !math.IsNaN(x.number()) {
				r[in.a] = Number(x.number() * y.number())
				continue
			}
		case opDivide:
			if x, y := &r[in.b], &r[in.c]; x.isNumber() && y.isNumber() {
				r[in.a] = Number(x.number() / y.number())
				continue
			}
		case opRemainder:
			if x, y := &r[in.b], &r[in.c]; x.isNumber() && y.isNumber() {
				if result, ok := commonModulo(x.number(), y.number()); ok {
					r[in.a] = Number(result)
					continue
				}
			}
		case opAddK:
			if x := &r[in.b]; x.isNumber() {
				r[in.a] = Number(x.number() + p.constants[in.x].number())
				continue
			}
		case opSubtractK:
			if x := &r[in.b]; x.isNumber() {
				r[in.a] = Number(x.number() - p.constants[in.x].number())
				continue
			}
		case opMultiplyK:
			if x := &r[in.b]; x.isNumber() {
				r[in.a] = Number(x.number() * p.constants[in.x].number())
				continue
			}
		case opDivideK:
			if x := &r[in.b]; x.isNumber() {
				r[in.a] = Number(x.number() / p.constants[in.x].number())
				continue
			}
		case opRemainderK:
			if x := &r[in.b]; x.isNumber() {
				if result, ok := commonModulo(x.number(), p.constants[in.x].number()); ok {
					r[in.a] = Number(result)
					continue
				}
			}
		case opNegate:
			if x := &r[in.b]; x.isNumber() {
				r[in.a] = Number(-x.number())
				continue
			}
		case opNot:
			r[in.a] = Bool(!r[in.b].Truthy())
			continue

		case opTest:
			pc += in.jumpIf(r[in.a].Truthy())
			continue
		case opEqual:
			if equal, ok := quickEqual(r[in.a], r[in.b]); ok {
				pc += in.jumpIf(equal)
				continue
			}
		case opEqualK:
			if equal, ok := quickEqual(r[in.a], p.constants[in.b]); ok {
				pc += in.jumpIf(equal)
				continue
			}
		case opLess:
			if x, y := &r[in.a], &r[in.b]; x.isNumber() && y.isNumber() {
				pc += in.jumpIf(x.number() < y.number())
				continue
			}
		case opLessEqual:
			if x, y := &r[in.a], &r[in.b]; x.isNumber() && y.isNumber() {
				pc += in.jumpIf(x.number() <= y.number())
				continue
			}
		case opLessK:
			if x := &r[in.a]; x.isNumber() {
				pc += in.jumpIf(x.number() < p.constants[in.b].number())
				continue
			}
		case opLessEqualK:
			if x := &r[in.a]; x.isNumber() {
				pc += in.jumpIf(x.number() <= p.constants[in.b].number())
				continue
			}
		case opGreaterK:
			if x := &r[in.a]; x.isNumber() {
				pc += in.jumpIf(x.number() > p.constants[in.b].number())
				continue
			}
		case opGreaterEqualK:
			if x := &r[in.a]; x.isNumber() {
				pc += in.jumpIf(x.number() >= p.constants[in.b].number())
				continue
			}

		case opJump:
			pc += int(in.x)
			continue
		case opLoop:
			pc += int(in.x)
			s.fuel -= int64(in.b)
			if s.fuel >= 0 {
				continue
			}
		case opForLoop:
			limit, stride := r[in.a+1].number(), r[in.a+2].number()
			i := r[in.a].number() + stride
			if !(stride > 0 && i <= limit || !(stride > 0) && i >= limit) {
				continue
			}
			r[in.a].replaceNumber(i)
			r[in.a+3] = Number(i)
			pc += int(in.x)
			s.fuel -= int64(in.b)
			if s.fuel >= 0 {
				continue
			}

		case opVararg:
			// The values lie below the registers.
			if n := int(in.b) - 1; n >= 0 && n <= int(f.varargs) {
				for i := range n {
					r[in.a+uint8(i)] = t.stack[f.base-int(f.varargs)+i]
				}
				continue
			}
		case opCall:
			callee := r[in.a].Function()
			if callee == nil || callee.proto == nil || in.b == 0 {
				break
			}
			target, base, depth := callee.proto, f.base+int(in.a)+1, len(t.frames)
			if target.vararg || base+window > len(t.stack) || depth == cap(t.frames) || depth >= maxFrames ||
				s.fuel < int64(target.steps) {
				break
			}
			s.fuel -= int64(target.steps)
			for i := target.params - 1; i >= int(in.b)-1; i-- {
				t.stack[base+i] = Value{}
			}
			f.pc = pc
			t.frames = t.frames[:depth+1]
			t.frames[depth].start(callee, base-1, base, int(in.c)-1)
			goto enter
		case opReturn:
			if f.entry || in.b == 0 || in.b > 2 || f.want > 1 || t.hasOpenUpvalues(f.base) {
				break
			}
			if in.b == 2 {
				t.stack[f.result] = r[in.a]
			} else {
				t.stack[f.result] = Value{}
			}
			t.top = f.result + int(in.b) - 1
			t.frames = t.frames[:len(t.frames)-1]
			goto enter
		}
		f.pc = pc
		return in
	}
}

// jumpIf returns the distance that a conditional instruction jumps for a result of its condition.
func (in *instruction) jumpIf(result bool) int {
	if result == (in.c != 0) {
		return int(in.x)
	}
	return 0
}

// holds reports whether the node has a value, under a key that is identical to the given one.
func (n *node) holds(key Value) bool { return n.key.identical(key) && !n.value.IsNil() }

// overwrites reports whether an assignment may simply store into a slot of the table.
func (t *Table) overwrites(slot *Value) bool { return !t.readonly && (t.meta == nil || !slot.IsNil()) }

// commonModulo is modulo for a quotient that is positive and fits an integer, which needs no call of math.Floor.
func commonModulo(a, b float64) (float64, bool) {
	quotient := a / b
	return a - float64(float64(int64(quotient))*b), quotient > 0 && quotient < 1<<62
}
