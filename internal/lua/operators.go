package lua

import (
	"math"
	"strings"

	"shoal/internal/lua/libm"
)

// The keys of the metamethods.
var (
	eventIndex    = String("__index").withHash()
	eventNewIndex = String("__newindex").withHash()
	eventCall     = String("__call").withHash()
	eventConcat   = String("__concat").withHash()
	eventEq       = String("__eq").withHash()
	eventLt       = String("__lt").withHash()
	eventLe       = String("__le").withHash()

	arithmeticEvents = [...]Value{
		String("__add").withHash(), String("__sub").withHash(), String("__mul").withHash(), String("__div").withHash(),
		String("__mod").withHash(), String("__pow").withHash(), String("__unm").withHash(),
	}
)

// operator is an arithmetic operator.
type operator uint8

const (
	add operator = iota
	subtract
	multiply
	divide
	remainder
	power
	negate
)

// maxMetaChain is the number of tables that an access follows through __index or __newindex.
const maxMetaChain = 100

// Metatable returns the metatable of any value, or nil. It ignores the field __metatable.
func (s *State) Metatable(v Value) *Table {
	if v.isTable() {
		return v.table().meta
	}
	if v.isString() {
		return s.stringMeta
	}
	return nil
}

func metamethod(s *State, v, event Value) Value {
	if meta := s.Metatable(v); meta != nil {
		if slot := meta.field(event); slot != nil {
			return *slot
		}
	}
	return Value{}
}

// eitherMetamethod returns the metamethod of the first operand that has one.
func eitherMetamethod(s *State, a, b, event Value) Value {
	if handler := metamethod(s, a, event); !handler.IsNil() {
		return handler
	}
	return metamethod(s, b, event)
}

// Index returns object[key], with metamethods.
func (s *State) Index(object, key Value) Value { return index(s, object, key, noRegister) }

func index(s *State, object, key Value, register int) Value {
	if key.isString() {
		s.Spend(len(key.text()) / bytesPerStep)
		key = key.withHash()
	}
	for range maxMetaChain {
		if object.isTable() {
			if v := object.table().Get(key); !v.IsNil() {
				return v
			}
		}
		handler := metamethod(s, object, eventIndex)
		switch {
		case handler.Function() != nil:
			return callWith(s, handler, object, key)
		case !handler.IsNil():
			object, register = handler, noRegister
			s.Spend(1)
		case object.isTable():
			return Value{}
		default:
			failOperand(s, "index", object, register)
		}
	}
	s.fail("loop in gettable")
	return Value{}
}

// indexField is index for a constant string. It is faster for fields and methods that need no call.
func indexField(s *State, object, key Value, register int) Value {
	t := object.Table()
	if t != nil && len(key.text()) <= bytesPerStep {
		if slot := t.field(key); slot != nil && !slot.IsNil() {
			return *slot
		}
		if t.meta == nil {
			return Value{}
		}
	}
	if class := metamethod(s, object, eventIndex).Table(); class != nil && len(key.text()) <= bytesPerStep {
		if slot := class.field(key); slot != nil && !slot.IsNil() {
			return *slot
		}
	}
	return index(s, object, key, register)
}

// SetIndex assigns to object[key], with metamethods.
func (s *State) SetIndex(object, key, value Value) { setIndex(s, object, key, value, noRegister) }

func setIndex(s *State, object, key, value Value, register int) {
	if t := object.Table(); t != nil && t.meta == nil {
		s.RawSet(t, key, value)
		return
	}
	for range maxMetaChain {
		handler := metamethod(s, object, eventNewIndex)
		if t := object.Table(); t != nil {
			checkWrite(s, t, key)
			if handler.IsNil() || !t.Get(key).IsNil() {
				t.set(s, key, value)
				return
			}
		} else if handler.IsNil() {
			failOperand(s, "index", object, register)
		}
		if handler.Function() != nil {
			callWith(s, handler, object, key, value)
			return
		}
		object, register = handler, noRegister
		s.Spend(1)
	}
	s.fail("loop in settable")
}

func (op operator) apply(x, y float64) float64 {
	// Of two NaNs, Redis keeps the sign of the first. The Go compiler may swap the operands of + and *.
	if math.IsNaN(x) && (op == add || op == multiply) {
		return x
	}
	switch op {
	case add:
		return x + y
	case subtract:
		return x - y
	case multiply:
		return x * y
	case divide:
		return x / y
	case remainder:
		return modulo(x, y)
	case power:
		return libm.Pow(x, y)
	}
	return -x
}

// coerce is Value.ToNumber with metering.
func coerce(s *State, v Value) (float64, bool) {
	if v.isString() {
		s.Spend(len(v.text()) / slotsPerStep)
	}
	return v.ToNumber()
}

// arithmetic applies an operator to operands that may be strings or have metamethods.
func arithmetic(s *State, op operator, a, b Value, registerA, registerB int) Value {
	x, okA := coerce(s, a)
	y, okB := coerce(s, b)
	if okA && okB {
		return Number(op.apply(x, y))
	}
	handler := eitherMetamethod(s, a, b, arithmeticEvents[op])
	if handler.IsNil() {
		if okA {
			a, registerA = b, registerB
		}
		failOperand(s, "perform arithmetic on", a, registerA)
	}
	return callWith(s, handler, a, b)
}

// Equal is the == operator, with metamethods.
func (s *State) Equal(a, b Value) bool {
	if a.isString() && b.isString() && len(a.text()) == len(b.text()) {
		s.Spend(len(a.text()) / bytesPerStep)
	}
	if RawEqual(a, b) {
		return true
	}
	if !a.isTable() || !b.isTable() {
		return false
	}
	result, _ := compareByMetamethod(s, a, b, eventEq)
	return result
}

// compareByMetamethod calls a metamethod if both operands have the same one.
func compareByMetamethod(s *State, a, b, event Value) (result, found bool) {
	handler := metamethod(s, a, event)
	if handler.IsNil() || !RawEqual(handler, metamethod(s, b, event)) {
		return false, false
	}
	return callWith(s, handler, a, b).Truthy(), true
}

// Less is the < operator, with metamethods. Strings are compared byte by byte.
func (s *State) Less(a, b Value) bool {
	switch {
	case a.isNumber() && b.isNumber():
		return a.number() < b.number()
	case a.isString() && b.isString():
		return compareStrings(s, a.text(), b.text()) < 0
	case a.Type() == b.Type():
		if result, found := compareByMetamethod(s, a, b, eventLt); found {
			return result
		}
	}
	failComparison(s, a, b)
	return false
}

func lessOrEqual(s *State, a, b Value) bool {
	switch {
	case a.isNumber() && b.isNumber():
		return a.number() <= b.number()
	case a.isString() && b.isString():
		return compareStrings(s, a.text(), b.text()) <= 0
	case a.Type() == b.Type():
		if result, found := compareByMetamethod(s, a, b, eventLe); found {
			return result
		}
		if result, found := compareByMetamethod(s, b, a, eventLt); found {
			return !result
		}
	}
	failComparison(s, a, b)
	return false
}

func compareStrings(s *State, a, b string) int {
	s.Spend(min(len(a), len(b)) / bytesPerStep)
	return strings.Compare(a, b)
}

func failComparison(s *State, a, b Value) {
	first, second := a.Type().String(), b.Type().String()
	// Redis tells the names apart by their third letter, which "string" and "thread" share.
	if first[2] == second[2] {
		s.fail("attempt to compare two " + first + " values")
	}
	s.fail("attempt to compare " + first + " with " + second)
}
