package stdlib

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"shoal/internal/lua"
)

// openBase adds the basic functions that Redis allows.
func (l *Libraries) openBase(globals *lua.Table) {
	pairsIterator, ipairsIterator := lua.NewNext().Value(), lua.NewIpairsIterator().Value()
	Functions{
		"assert":         baseAssert,
		"collectgarbage": l.collector.collectGarbage,
		"error":          baseError,
		"gcinfo":         func(s *lua.State) int { return push(s, lua.Int(int(s.LiveBytes()>>10))) },
		"getmetatable":   baseGetMetatable,
		"ipairs":         func(s *lua.State) int { return pushLoop(s, ipairsIterator, lua.Int(0)) },
		"load":           l.load,
		"loadstring":     baseLoadString,
		"pairs":          func(s *lua.State) int { return pushLoop(s, pairsIterator, lua.Nil) },
		"pcall":          basePCall,
		"rawequal":       baseRawEqual,
		"rawget":         baseRawGet,
		"rawset":         baseRawSet,
		"select":         baseSelect,
		"setmetatable":   baseSetMetatable,
		"tonumber":       baseToNumber,
		"tostring":       baseToString,
		"type":           func(s *lua.State) int { return push(s, lua.String(checkAny(s, 1).Type().String())) },
		"unpack":         baseUnpack,
		"xpcall":         baseXPCall,
	}.addTo(globals)
	globals.SetString("next", lua.NewNext().Value())
	globals.SetString("_G", globals.Value())
	globals.SetString("_VERSION", lua.String("Lua 5.1"))
}

// pushLoop pushes the three values with which a for loop traverses the first argument.
func pushLoop(s *lua.State, iterator, start lua.Value) int {
	t := checkTable(s, 1)
	s.Push(iterator)
	s.Push(t.Value())
	s.Push(start)
	return 3
}

func baseAssert(s *lua.State) int {
	if !checkAny(s, 1).Truthy() {
		s.Errorf("%s", BeforeZero(optionalString(s, 2, "assertion failed!")))
	}
	return s.Top()
}

// collectorOptions are the settings that collectgarbage returns. They have no effect, because Go frees the memory.
type collectorOptions struct{ pause, stepMultiplier int }

var defaultCollectorOptions = collectorOptions{pause: 200, stepMultiplier: 200}

func (o *collectorOptions) collectGarbage(s *lua.State) int {
	option, n := optionalString(s, 1, "collect"), optionalInt(s, 2, 0)
	switch option {
	case "count":
		return push(s, lua.Number(float64(s.LiveBytes())/1024))
	case "step":
		return push(s, lua.True)
	case "setpause":
		n, o.pause = o.pause, n
	case "setstepmul":
		n, o.stepMultiplier = o.stepMultiplier, n
	case "collect", "stop", "restart":
		n = 0
	default:
		badArgument(s, 1, "invalid option '"+option+"'")
	}
	return push(s, lua.Int(n))
}

func baseError(s *lua.State) int {
	raiseAt(s, s.Get(1), optionalInt(s, 2, 1))
	return 0
}

// raiseAt raises a value. A string or number gets the position of the call at a level, unless that is 0.
func raiseAt(s *lua.State, v lua.Value, level int) {
	if text, ok := v.ToString(); ok && level > 0 {
		s.Spend(min(level, 1<<16) / scannedPerStep)
		where := s.Where(level)
		s.Alloc(len(where) + len(text))
		v = lua.String(where + text)
	}
	s.Raise(v)
}

// caughtErrorSteps is the cost of unwinding the Go stack.
const caughtErrorSteps = 200

// basePCall returns the field err in place of an error table that has one. Redis does that for scripts from before
// version 7.0, in which redis.call raised strings.
func basePCall(s *lua.State) int {
	if s.Top() == 0 {
		s.Push(lua.True) // Redis then fails to call its own first result
	}
	raised := protectedCall(s, s.Top()-1, lua.Nil)
	if raised == nil {
		s.Insert(1, lua.True)
		return s.Top()
	}
	pushFailure(s, lua.False, raised.Value)
	if raised.Value.Table() == nil {
		return 2
	}
	field := s.Index(raised.Value, lua.String("err"))
	if field.Type() == lua.TypeString || field.Type() == lua.TypeNumber {
		return pushFailure(s, lua.False, field)
	}
	return 2 + push(s, field) // Redis returns this third value too
}

func baseXPCall(s *lua.State) int {
	handler := checkAny(s, 2)
	if handler.IsNil() {
		handler = lua.False // not callable either, whereas nil would mean that there is no handler
	}
	s.SetTop(2)
	s.Push(s.Get(1))
	if raised := protectedCall(s, 0, handler); raised != nil {
		return pushFailure(s, lua.False, raised.Value)
	}
	s.Replace(2, lua.True)
	return s.Top() - 1
}

// protectedCall calls the function below the top args values, and leaves all its results on the stack.
func protectedCall(s *lua.State, args int, handler lua.Value) *lua.Error {
	err := s.PCall(args, lua.MultipleResults, handler)
	if err == nil {
		return nil
	}
	s.Spend(caughtErrorSteps)
	raised, _ := errors.AsType[*lua.Error](err) // an abort never returns to a library function
	return raised
}

func pushFailure(s *lua.State, status, reason lua.Value) int {
	s.Push(status)
	s.Push(reason)
	return 2
}

func baseGetMetatable(s *lua.State) int {
	meta := s.Metatable(checkAny(s, 1))
	if meta == nil {
		return push(s, lua.Nil)
	}
	if substitute := meta.GetString("__metatable"); !substitute.IsNil() {
		return push(s, substitute)
	}
	return push(s, meta.Value())
}

func baseSetMetatable(s *lua.State) int {
	t, meta := checkTable(s, 1), s.Get(2)
	if s.Top() < 2 || !meta.IsNil() && meta.Table() == nil {
		badArgument(s, 2, "nil or table expected")
	}
	if old := t.Metatable(); old != nil && !old.GetString("__metatable").IsNil() {
		s.Errorf("cannot change a protected metatable")
	}
	if t.ReadOnly() {
		s.Raise(lua.String("Attempt to modify a readonly table"))
	}
	t.SetMetatable(meta.Table())
	return push(s, t.Value())
}

// spendOnString counts the steps for hashing or comparing a value, if it is a string.
func spendOnString(s *lua.State, v lua.Value) lua.Value {
	if text, ok := v.AsString(); ok {
		s.Spend(len(text) / copiedPerStep)
	}
	return v
}

func baseRawEqual(s *lua.State) int {
	return push(s, lua.Bool(lua.RawEqual(spendOnString(s, checkAny(s, 1)), checkAny(s, 2))))
}

func baseRawGet(s *lua.State) int {
	return push(s, checkTable(s, 1).Get(spendOnString(s, checkAny(s, 2))))
}

func baseRawSet(s *lua.State) int {
	s.RawSet(checkTable(s, 1), checkAny(s, 2), checkAny(s, 3))
	return push(s, s.Get(1))
}

func baseSelect(s *lua.State) int {
	top := s.Top()
	if text, _ := s.Get(1).AsString(); strings.HasPrefix(text, "#") {
		return push(s, lua.Int(top-1))
	}
	i := min(checkInt(s, 1), top)
	if i < 0 {
		i += top
	}
	if i < 1 {
		badArgument(s, 1, "index out of range")
	}
	return top - i
}

func baseToNumber(s *lua.State) int {
	var f float64
	var ok bool
	if base := optionalInt(s, 2, 10); base == 10 {
		f, ok = ToNumber(s, checkAny(s, 1))
	} else {
		text := checkString(s, 1)
		if base < 2 || base > 36 {
			badArgument(s, 2, "base out of range")
		}
		s.Spend(len(text) / scannedPerStep)
		f, ok = parseUnsigned(text, base)
	}
	if !ok {
		return push(s, lua.Nil)
	}
	return push(s, lua.Number(f))
}

// parseUnsigned reads an integer as C's strtoul does: a negative one wraps around, and a large one saturates.
func parseUnsigned(text string, base int) (float64, bool) {
	text, negative := strings.CutPrefix(strings.Trim(BeforeZero(text), " \t\n\v\f\r"), "-")
	if !negative {
		text = strings.TrimPrefix(text, "+")
	}
	if base == 16 && len(text) > 2 && text[0] == '0' && text[1]|0x20 == 'x' {
		text = text[2:]
	}
	for i := range len(text) { // ParseUint stops looking at an overflow
		if digitValue(text[i]) >= base {
			return 0, false
		}
	}
	n, err := strconv.ParseUint(text, base, 64)
	if err != nil {
		return math.MaxUint64, text != ""
	}
	if negative {
		n = -n
	}
	return float64(n), true
}

// digitValue returns the value of a digit in base 36, or 36 for any other byte.
func digitValue(c byte) int {
	switch {
	case isDigit(c):
		return int(c - '0')
	case classes[c]&letters != 0:
		return int(c|0x20-'a') + 10
	}
	return 36
}

func baseToString(s *lua.State) int {
	v := checkAny(s, 1)
	if v.Type() == lua.TypeString {
		return push(s, v)
	}
	if meta := s.Metatable(v); meta != nil {
		if method := meta.GetString("__tostring"); !method.IsNil() {
			s.Push(method)
			s.Push(v)
			s.Call(1, 1)
			return 1
		}
	}
	s.Spend(numberSteps)
	return pushText(s, Describe(v))
}

// Describe returns what tostring returns for a value without a metatable.
func Describe(v lua.Value) string {
	switch v.Type() {
	case lua.TypeNil:
		return "nil"
	case lua.TypeBoolean:
		return strconv.FormatBool(v.Truthy())
	case lua.TypeTable:
		return fmt.Sprintf("table: %p", v.Table())
	case lua.TypeFunction:
		return fmt.Sprintf("function: %p", v.Function())
	case lua.TypeThread:
		return fmt.Sprintf("thread: %p", v.Thread())
	case lua.TypeUserdata:
		return "userdata: (nil)" // cjson.null is the only one
	}
	text, _ := v.ToString()
	return text
}

func baseUnpack(s *lua.State) int {
	t := checkTable(s, 1)
	first, last := optionalInt(s, 2, 1), optionalInt(s, 3, t.Len())
	if first > last {
		return 0
	}
	n := last - first + 1
	if n+s.Top() > maxValues {
		s.Errorf("too many results to unpack")
	}
	s.Spend(n)
	for i := first; i <= last; i++ {
		s.Push(t.GetInt(i))
	}
	return n
}
