package lua

// step executes any instruction that executeFast can return, and reports whether execution continues. Anything that
// calls or allocates can move the stack and the frames, so results are stored through t.stack afterwards.
func step(s *State, t *Thread, in *instruction) bool {
	f := t.frame()
	a, b, c := int(in.a), int(in.b), int(in.c)
	slot, r, k := f.base+a, (*[window]Value)(t.stack[f.base:]), f.function.proto.constants
	var result Value
	switch in.op {
	case opGetGlobal:
		result = indexField(s, f.function.env.Value(), k[in.x], noRegister)
	case opGetTable:
		result = index(s, r[b], r[c], b)
	case opGetField:
		result = indexField(s, r[b], k[in.x], b)
	case opGetItem:
		result = index(s, r[b], Int(int(in.x)), b)
	case opMethod:
		object := r[b]
		result = indexField(s, object, k[in.x], b)
		t.stack[slot+1] = object
	case opNewTable:
		result = s.NewTable(int(in.x), 1<<b/2).Value()
	case opAdd, opSubtract, opMultiply, opDivide, opRemainder, opPower:
		result = arithmetic(s, operator(in.op-opAdd), r[b], r[c], b, c)
	case opAddK, opSubtractK, opMultiplyK, opDivideK, opRemainderK, opPowerK:
		result = arithmetic(s, operator(in.op-opAddK), r[b], k[in.x], b, noRegister)
	case opNegate:
		result = arithmetic(s, negate, r[b], r[b], b, b)
	case opLength:
		result = length(s, r[b], b)
	case opConcat:
		result = concat(s, b, c)

	case opClosure:
		newClosure(s, f.function.proto.children[in.x], slot)
		return true
	case opSetGlobal:
		setIndex(s, f.function.env.Value(), k[in.x], r[a], noRegister)
		return true
	case opSetTable:
		setIndex(s, r[b], r[c], r[a], b)
		return true
	case opSetField:
		setIndex(s, r[b], k[in.x], r[a], b)
		return true
	case opSetItem:
		setIndex(s, r[b], Int(int(in.x)), r[a], b)
		return true
	case opSetList:
		setList(s, r[a].table(), int(in.x), t.stack[slot+1:slot+1+t.count(b, slot+1)])
		return true
	case opVararg:
		loadVarargs(s, slot, b-1)
		return true
	case opClose:
		t.closeUpvalues(slot)
		return true

	case opEqual, opLess, opLessEqual, opEqualK, opLessK, opLessEqualK, opGreaterK, opGreaterEqualK:
		other := r[b]
		if in.op >= opEqualK {
			other = k[b]
		}
		distance := in.jumpIf(compare(s, in.op, r[a], other))
		t.frame().pc += distance
		return true
	case opLoop, opForLoop: // executeFast has jumped, and found the fuel exhausted
		s.refuel()
		return true
	case opForPrepare:
		prepareFor(s, r[a:a+3])
		f.pc += int(in.x)
		return true
	case opIterate:
		s.Spend(b)
		if iterate(s, slot, c) {
			t.frame().pc += int(in.x)
		}
		return true

	case opCall:
		if callee := r[a].Function(); callee != nil && callee.proto == nil {
			callGo(s, callee, slot, t.count(b, slot+1), c-1)
		} else {
			beginCall(s, slot, t.count(b, slot+1), c-1, a)
		}
		return !t.yielding
	case opTailCall:
		tailCall(s, slot, t.count(b, slot+1), a)
		return !t.yielding
	case opReturn:
		entry, n := f.entry, t.count(b, slot)
		s.fuel -= int64(n / slotsPerStep)
		t.closeUpvalues(f.base)
		t.finishCall(slot, n)
		return !entry
	default:
		panic("lua: unexpected instruction")
	}
	t.stack[slot] = result
	return true
}

// count decodes an instruction's count of the values that start at a stack slot.
func (t *Thread) count(operand, first int) int {
	if operand == 0 {
		return t.top - first
	}
	return operand - 1
}

func compare(s *State, op opcode, a, b Value) bool {
	switch op {
	case opEqual, opEqualK:
		return s.Equal(a, b)
	case opLess, opLessK:
		return s.Less(a, b)
	case opLessEqual, opLessEqualK:
		return lessOrEqual(s, a, b)
	case opGreaterK:
		return s.Less(b, a)
	}
	return lessOrEqual(s, b, a)
}

// length is the # operator. In Lua 5.1, __len does not apply to tables, and no other value can have it here.
func length(s *State, v Value, register int) Value {
	if v.isString() {
		return Int(len(v.text()))
	}
	if !v.isTable() {
		failOperand(s, "get length of", v, register)
	}
	return Int(v.table().Len())
}

// setList stores a batch of a constructor's items, after those that are already stored.
func setList(s *State, t *Table, stored int, items []Value) {
	if size := stored + len(items); size > len(t.array) {
		t.resize(s, size, len(t.nodes))
	}
	copy(t.array[stored:], items)
}

// loadVarargs copies n extra arguments, or all for MultipleResults, to a stack slot.
func loadVarargs(s *State, slot, n int) {
	t := s.thread
	base, available := t.frame().base, int(t.frame().varargs)
	if n == MultipleResults {
		n = available
		s.Spend(n / slotsPerStep)
		t.reserve(s, slot+n)
		t.top = slot + n
	}
	copied := copy(t.stack[slot:slot+n], t.stack[base-available:base])
	clear(t.stack[slot+copied : slot+n])
}

// prepareFor converts the start, the limit and the step of a numeric for loop, and moves the index back by one step.
func prepareFor(s *State, values []Value) {
	for i, what := range [...]string{"initial value", "limit", "step"} {
		n, ok := coerce(s, values[i])
		if !ok {
			s.fail("'for' " + what + " must be a number")
		}
		values[i] = Number(n)
	}
	values[0] = Number(values[0].number() - values[2].number())
}

// newClosure instantiates a function that is nested in the running one, and stores it in a stack slot.
func newClosure(s *State, p *Proto, slot int) {
	s.Alloc(sizeFunction + len(p.captures)*(sizeValue+sizeUpvalue))
	t := s.thread
	outer := t.frame()
	f := allocateFunction(len(p.captures))
	f.proto, f.env = p, outer.function.env
	t.stack[slot] = f.Value() // first, because a local function may capture itself
	for i, c := range p.captures {
		switch c.kind {
		case copyLocal:
			f.upvalues[i] = t.stack[outer.base+int(c.index)]
		case shareLocal:
			f.upvalues[i] = t.capture(outer.base + int(c.index)).reference()
		case inheritUpvalue:
			f.upvalues[i] = outer.function.upvalues[c.index]
		}
	}
}
