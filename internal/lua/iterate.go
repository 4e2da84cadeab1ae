package lua

import "fmt"

// iteratorKind marks the functions that a generic for loop runs without a call.
type iteratorKind uint8

const (
	iteratesNext iteratorKind = iota + 1
	iteratesArray
)

// NewNext makes the function next, which pairs also returns. Loops over it are faster than over other functions.
func NewNext() *Function { return &Function{native: next, iterator: iteratesNext} }

// NewIpairsIterator makes the function that ipairs returns. Loops over it are faster than over other functions.
func NewIpairsIterator() *Function { return &Function{native: nextInArray, iterator: iteratesArray} }

func next(s *State) int {
	t := s.Get(1).Table()
	if t == nil {
		failArgument(s, 1, TypeTable)
	}
	if key, ok := s.Get(2).AsString(); ok {
		s.Spend(len(key) / bytesPerStep)
	}
	position := t.positionAfter(s.Get(2))
	if position < 0 {
		s.fail("invalid key to 'next'")
	}
	key, value, after := t.Entry(position)
	s.Spend((after - position) / slotsPerStep)
	s.Push(key)
	if key.IsNil() {
		return 1
	}
	s.Push(value)
	return 2
}

func nextInArray(s *State) int {
	previous, ok := coerce(s, s.Get(2))
	if !ok {
		failArgument(s, 2, TypeNumber)
	}
	t := s.Get(1).Table()
	if t == nil {
		failArgument(s, 1, TypeTable)
	}
	i := int(int32(int64(previous)) + 1)
	value := t.GetInt(i)
	if value.IsNil() {
		return 0
	}
	s.Push(Int(i))
	s.Push(value)
	return 2
}

func failArgument(s *State, index int, want Type) {
	got := "no value"
	if index <= s.Top() {
		got = s.Get(index).Type().String()
	}
	problem := fmt.Sprintf("%s expected, got %s", want, got)
	name, method := s.CalledAs()
	if method {
		index--
	}
	if index == 0 {
		s.Errorf("calling '%s' on bad self (%s)", name, problem)
	}
	s.Errorf("bad argument #%d to '%s' (%s)", index, name, problem)
}

// The registers of a generic for loop, relative to its first one.
const (
	loopFunction = iota
	loopState
	loopControl
	loopPosition // in the table, after a step of next that needed no call; otherwise nil
	loopVariables
)

// iterate advances the generic for loop whose registers start at a stack slot, and reports whether it continues.
func iterate(s *State, slot, variables int) bool {
	t := s.thread
	loop := t.stack[slot : slot+loopVariables+max(variables, 3)]
	if f := loop[loopFunction].Function(); f != nil && loop[loopState].isTable() && variables <= 2 {
		table, control := loop[loopState].table(), loop[loopControl]
		switch {
		case f.iterator == iteratesNext && (control.IsNil() || table.endsAt(loop[loopPosition], control)):
			position := 0
			if !control.IsNil() {
				position = int(loop[loopPosition].number())
			}
			key, value, after := table.Entry(position)
			s.fuel -= int64(after-position) / slotsPerStep
			loop[loopControl], loop[loopPosition] = key, Int(after)
			loop[loopVariables], loop[loopVariables+1] = key, value
			return !key.IsNil()
		case f.iterator == iteratesArray && control.isNumber():
			i := int(int32(int64(control.number())) + 1)
			value := table.GetInt(i)
			loop[loopControl], loop[loopVariables], loop[loopVariables+1] = Int(i), Int(i), value
			return !value.IsNil()
		}
	}
	copy(loop[loopVariables:], loop[:loopPosition])
	t.top = slot + loopVariables + 3
	s.Call(2, variables)
	t.stack[slot+loopControl], t.stack[slot+loopPosition] = t.stack[slot+loopVariables], Value{}
	return !t.stack[slot+loopControl].IsNil()
}

// endsAt reports whether a position that Entry returned with a key still follows that key.
func (t *Table) endsAt(position, key Value) bool {
	if !position.isNumber() {
		return false
	}
	i := int(position.number()) - 1
	if i < len(t.array) {
		return key.identical(position)
	}
	i -= len(t.array)
	return i < int(t.used) && t.nodes[i].key.identical(key)
}
