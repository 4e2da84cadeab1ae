package stdlib

import (
	"math"
	"strings"

	"shoal/internal/lua"
)

// How much work counts as one step.
const (
	copiedPerStep  = 64 // bytes that are copied or compared in bulk
	scannedPerStep = 4  // bytes or table slots that are examined one by one
)

// maxValues is how many arguments and results a library function may have together.
const maxValues = 8000

// badArgument raises an error about the i-th argument of the running function.
func badArgument(s *lua.State, i int, problem string) {
	name, method := s.CalledAs()
	if method {
		i--
		if i == 0 {
			s.Errorf("calling '%s' on bad self (%s)", name, problem)
		}
	}
	s.Errorf("bad argument #%d to '%s' (%s)", i, name, problem)
}

func wrongType(s *lua.State, i int, want lua.Type) {
	got := "no value"
	if i <= s.Top() {
		got = s.Get(i).Type().String()
	}
	badArgument(s, i, want.String()+" expected, got "+got)
}

func checkAny(s *lua.State, i int) lua.Value {
	if i > s.Top() {
		badArgument(s, i, "value expected")
	}
	return s.Get(i)
}

func checkString(s *lua.State, i int) string {
	text, ok := s.Get(i).ToString()
	if !ok {
		wrongType(s, i, lua.TypeString)
	}
	return text
}

func optionalString(s *lua.State, i int, fallback string) string {
	if s.Get(i).IsNil() {
		return fallback
	}
	return checkString(s, i)
}

// ToNumber is Value.ToNumber, and counts the steps for parsing a string.
func ToNumber(s *lua.State, v lua.Value) (float64, bool) {
	if text, ok := v.AsString(); ok {
		s.Spend(len(text) / scannedPerStep)
	}
	return v.ToNumber()
}

func checkNumber(s *lua.State, i int) float64 {
	v := s.Get(i)
	f, ok := v.AsNumber()
	if !ok {
		if f, ok = ToNumber(s, v); !ok {
			wrongType(s, i, lua.TypeNumber)
		}
	}
	return f
}

// ToInt64 truncates a number as C does on x86-64, where anything out of range becomes the smallest integer.
func ToInt64(f float64) int64 {
	if f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return math.MinInt64
}

// toUint64 converts a number to an unsigned integer as C does on x86-64.
func toUint64(f float64) uint64 {
	if f >= 1<<63 {
		return uint64(ToInt64(f-(1<<63))) ^ 1<<63
	}
	return uint64(ToInt64(f))
}

// checkInt returns an integer argument. As in Redis, only its low 32 bits count.
func checkInt(s *lua.State, i int) int { return int(int32(ToInt64(checkNumber(s, i)))) }

func optionalInt(s *lua.State, i, fallback int) int {
	if s.Get(i).IsNil() {
		return fallback
	}
	return checkInt(s, i)
}

func checkTable(s *lua.State, i int) *lua.Table {
	t := s.Get(i).Table()
	if t == nil {
		wrongType(s, i, lua.TypeTable)
	}
	return t
}

func checkFunction(s *lua.State, i int) lua.Value {
	if s.Get(i).Function() == nil {
		wrongType(s, i, lua.TypeFunction)
	}
	return s.Get(i)
}

// push pushes a value and returns 1, the number of results of a function that returns only that value.
func push(s *lua.State, v lua.Value) int {
	s.Push(v)
	return 1
}

// pushText pushes a short string that the caller has built.
func pushText(s *lua.State, text string) int {
	s.Alloc(len(text))
	return push(s, lua.String(text))
}

// BeforeZero returns the part of a text that C would see: everything before the first zero byte.
func BeforeZero(text string) string {
	if end := strings.IndexByte(text, 0); end >= 0 {
		return text[:end]
	}
	return text
}

// eachEntry calls f for the entries of a table until it returns false, and counts the steps of the traversal.
func eachEntry(s *lua.State, t *lua.Table, f func(key, value lua.Value) bool) {
	for position := 0; ; {
		key, value, next := t.Entry(position)
		s.Spend(1 + (next-position)/scannedPerStep)
		if key.IsNil() || !f(key, value) {
			return
		}
		position = next
	}
}
