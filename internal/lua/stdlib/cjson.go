package stdlib

import (
	"fmt"
	"math"

	"shoal/internal/lua"
)

// jsonNull is cjson.null.
var jsonNull = &lua.Userdata{Name: "cjson.null"}

// jsonOptions are the settings of one cjson table.
type jsonOptions struct {
	convertSparse bool // whether an excessively sparse array becomes an object instead of an error
	sparseRatio   int
	sparseSafe    int
	encodeDepth   int
	decodeDepth   int
	precision     int
	encodeInvalid bool // whether NaN and infinities are encoded
	invalidAsNull bool
	decodeInvalid bool // whether numbers that only C has are decoded
	keepBuffer    bool // has no effect
}

var defaultJSONOptions = jsonOptions{
	sparseRatio: 2, sparseSafe: 10, encodeDepth: 1000, decodeDepth: 1000, precision: 14, decodeInvalid: true,
	keepBuffer: true,
}

// maxJSONDepth is the largest depth that a script can allow. It bounds the recursion of the encoder and the decoder.
const maxJSONDepth = 10000

func (l *Libraries) jsonLibrary(o *jsonOptions) *lua.Table {
	t := NewTable(Functions{
		"decode":                  o.decode,
		"decode_invalid_numbers":  booleanSetting(&o.decodeInvalid),
		"decode_max_depth":        integerSetting(&o.decodeDepth, maxJSONDepth),
		"encode":                  func(s *lua.State) int { return l.encodeJSON(s, o) },
		"encode_invalid_numbers":  o.setEncodeInvalid,
		"encode_keep_buffer":      booleanSetting(&o.keepBuffer),
		"encode_max_depth":        integerSetting(&o.encodeDepth, maxJSONDepth),
		"encode_number_precision": integerSetting(&o.precision, 14),
		"encode_sparse_array":     o.setSparseArray,
		"new":                     l.newJSONLibrary,
	})
	t.SetString("null", jsonNull.Value())
	t.SetString("_NAME", lua.String("cjson"))
	t.SetString("_VERSION", lua.String("2.1.0"))
	return t
}

// newJSONLibrary is cjson.new, whose result has settings of its own.
func (l *Libraries) newJSONLibrary(s *lua.State) int {
	s.Alloc(16 * closureBytes)
	s.Spend(1000)
	options := defaultJSONOptions
	return push(s, l.jsonLibrary(&options).Value())
}

func checkAtMost(s *lua.State, n int) {
	if s.Top() > n {
		badArgument(s, n+1, "found too many arguments")
	}
	s.SetTop(n)
}

func integerSetting(setting *int, highest int) lua.GoFunction {
	return func(s *lua.State) int {
		checkAtMost(s, 1)
		return updateInteger(s, 1, setting, 1, highest)
	}
}

func booleanSetting(setting *bool) lua.GoFunction {
	return func(s *lua.State) int {
		checkAtMost(s, 1)
		return updateBoolean(s, 1, setting)
	}
}

// updateInteger changes a setting to the i-th argument, unless that is nil, and pushes the setting.
func updateInteger(s *lua.State, i int, setting *int, lowest, highest int) int {
	n := optionalInt(s, i, *setting)
	if n < lowest || n > highest {
		badArgument(s, 1, fmt.Sprintf("expected integer between %d and %d", lowest, highest))
	}
	*setting = n
	return push(s, lua.Int(n))
}

// updateBoolean is updateInteger for a setting that takes a boolean, "on" or "off".
func updateBoolean(s *lua.State, i int, setting *bool) int {
	if v := s.Get(i); v.Type() == lua.TypeBoolean {
		*setting = v.Truthy()
	} else if !v.IsNil() {
		word := checkString(s, i)
		if word != "on" && word != "off" {
			badArgument(s, i, "invalid option '"+word+"'")
		}
		*setting = word == "on"
	}
	return push(s, lua.Bool(*setting))
}

func (o *jsonOptions) setSparseArray(s *lua.State) int {
	checkAtMost(s, 3)
	updateBoolean(s, 1, &o.convertSparse)
	updateInteger(s, 2, &o.sparseRatio, 0, math.MaxInt32)
	updateInteger(s, 3, &o.sparseSafe, 0, math.MaxInt32)
	return 3
}

func (o *jsonOptions) setEncodeInvalid(s *lua.State) int {
	checkAtMost(s, 1)
	if word, _ := s.Get(1).AsString(); word == "null" || s.Get(1).IsNil() && o.invalidAsNull {
		o.invalidAsNull = true
		return push(s, lua.String("null"))
	}
	updateBoolean(s, 1, &o.encodeInvalid)
	o.invalidAsNull = false
	return 1
}
