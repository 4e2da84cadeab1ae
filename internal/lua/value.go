package lua

import (
	"math"
	"unsafe"

	"github.com/cespare/xxhash/v2"
)

// Type is the type of a Lua value.
type Type uint8

// The types of Lua.
const (
	TypeNil Type = iota
	TypeBoolean
	TypeNumber
	TypeString
	TypeTable
	TypeFunction
	TypeUserdata
	TypeThread

	typeUpvalue // only in Function.upvalues
)

var typeNames = [...]string{"nil", "boolean", "number", "string", "table", "function", "userdata", "thread"}

// String returns the name that Lua's type function gives.
func (t Type) String() string { return typeNames[t] }

// Value is a Lua value. The zero Value is nil. Compare values with RawEqual.
//
// It takes two words, and making one never allocates. This file is the only one that knows the layout or uses package
// unsafe, and every conversion of the pointer is guarded by a check of the type:
//
//	            pointer        bits
//	nil         nil            0
//	false       nil            type
//	true        &markers[1]    type
//	number      &markers[0]    the float64
//	string      its bytes      type, hash (0 if not yet computed), length
//	the others  the object     type
type Value struct {
	_       [0]func() // forbids ==, which would compare strings by address
	pointer unsafe.Pointer
	bits    uint64
}

const (
	typeShift = 60
	hashShift = 32
	hashMask  = 1<<(typeShift-hashShift) - 1

	booleanBits  = uint64(TypeBoolean) << typeShift
	stringBits   = uint64(TypeString) << typeShift
	tableBits    = uint64(TypeTable) << typeShift
	functionBits = uint64(TypeFunction) << typeShift
	userdataBits = uint64(TypeUserdata) << typeShift
	threadBits   = uint64(TypeThread) << typeShift
	upvalueBits  = uint64(typeUpvalue) << typeShift

	// MaxString is the length of the longest string.
	MaxString = 1<<31 - 1
)

// markers provides the addresses that stand for a number, for true and for the empty string.
var markers [3]byte

// Nil, True and False are the values of the same names. They must not be assigned to.
var (
	Nil   Value
	True  = Bool(true)
	False = Bool(false)
)

// Userdata is an opaque value without a metatable, such as cjson.null. States may share it.
type Userdata struct {
	Name string // for the host; the interpreter does not use it
}

// Bool makes a boolean.
func Bool(b bool) Value {
	if b {
		return Value{pointer: unsafe.Pointer(&markers[1]), bits: booleanBits}
	}
	return Value{bits: booleanBits}
}

// Number makes a number.
func Number(f float64) Value {
	return Value{pointer: unsafe.Pointer(&markers[0]), bits: math.Float64bits(f)}
}

// Int makes a number from an integer.
func Int(i int) Value { return Number(float64(i)) }

// String makes a string without copying or metering it. The memory limit sees only len(s), so clone a short part of a
// long string first.
func String(s string) Value {
	if len(s) == 0 {
		return Value{pointer: unsafe.Pointer(&markers[2]), bits: stringBits}
	}
	if len(s) > MaxString {
		panic("lua: string too long")
	}
	return Value{pointer: unsafe.Pointer(unsafe.StringData(s)), bits: stringBits | uint64(len(s))}
}

// OwnedString makes a string that shares the memory of b. Nobody may change those bytes afterwards.
func OwnedString(b []byte) Value { return String(unsafe.String(unsafe.SliceData(b), len(b))) }

// Value returns the table, which must not be nil, as a Lua value.
func (t *Table) Value() Value { return Value{pointer: unsafe.Pointer(t), bits: tableBits} }

// Value returns the function, which must not be nil, as a Lua value.
func (f *Function) Value() Value { return Value{pointer: unsafe.Pointer(f), bits: functionBits} }

// Value returns the userdata, which must not be nil, as a Lua value.
func (u *Userdata) Value() Value { return Value{pointer: unsafe.Pointer(u), bits: userdataBits} }

// Value returns the coroutine, which must not be nil, as a Lua value.
func (t *Thread) Value() Value { return Value{pointer: unsafe.Pointer(t), bits: threadBits} }

func (u *upvalue) reference() Value { return Value{pointer: unsafe.Pointer(u), bits: upvalueBits} }

// Type returns the type of the value.
func (v Value) Type() Type {
	if v.isNumber() {
		return TypeNumber
	}
	return Type(v.bits >> typeShift)
}

// IsNil reports whether the value is nil.
func (v Value) IsNil() bool { return v.pointer == nil && v.bits == 0 }

// Truthy reports whether the value is neither nil nor false.
func (v Value) Truthy() bool { return v.pointer != nil }

func (v Value) isNumber() bool { return v.pointer == unsafe.Pointer(&markers[0]) }
func (v Value) isString() bool { return v.bits>>typeShift == uint64(TypeString) && !v.isNumber() }
func (v Value) isTable() bool  { return v.bits == tableBits && !v.isNumber() }

// number, text, table and upvalue convert a value whose type the caller knows.
func (v Value) number() float64   { return math.Float64frombits(v.bits) }
func (v Value) text() string      { return unsafe.String((*byte)(v.pointer), uint32(v.bits)) }
func (v Value) table() *Table     { return (*Table)(v.pointer) }
func (v Value) upvalue() *upvalue { return (*upvalue)(v.pointer) }

// replaceNumber overwrites a value that is a number.
func (v *Value) replaceNumber(f float64) { v.bits = math.Float64bits(f) }

// AsNumber returns the number if the value is one. ToNumber also converts strings.
func (v Value) AsNumber() (float64, bool) {
	if v.isNumber() {
		return v.number(), true
	}
	return 0, false
}

// AsString returns the string if the value is one. ToString also converts numbers.
func (v Value) AsString() (string, bool) {
	if v.isString() {
		return v.text(), true
	}
	return "", false
}

// Table returns the table, or nil if the value is not one.
func (v Value) Table() *Table {
	if v.isTable() {
		return v.table()
	}
	return nil
}

// Function returns the function, or nil if the value is not one.
func (v Value) Function() *Function {
	if v.bits == functionBits && !v.isNumber() {
		return (*Function)(v.pointer)
	}
	return nil
}

// Userdata returns the userdata, or nil if the value is not one.
func (v Value) Userdata() *Userdata {
	if v.bits == userdataBits && !v.isNumber() {
		return (*Userdata)(v.pointer)
	}
	return nil
}

// Thread returns the coroutine, or nil if the value is not one.
func (v Value) Thread() *Thread {
	if v.bits == threadBits && !v.isNumber() {
		return (*Thread)(v.pointer)
	}
	return nil
}

// RawEqual compares two values without metamethods.
func RawEqual(a, b Value) bool {
	if a.isNumber() {
		return b.isNumber() && a.number() == b.number()
	}
	if a.isString() {
		return b.isString() && a.text() == b.text()
	}
	return a.identical(b)
}

// quickEqual is the == operator for the cases that need neither a metamethod nor a comparison of bytes.
func quickEqual(a, b Value) (equal, ok bool) {
	if a.isNumber() || b.isNumber() {
		return a.pointer == b.pointer && a.number() == b.number(), true
	}
	// Without the hash, the bits are the type and the length.
	if (a.bits^b.bits)&^(hashMask<<hashShift) != 0 {
		return false, true
	}
	return a.pointer == b.pointer, a.pointer == b.pointer
}

// identical reports whether two values have the same representation. Equal strings need not have it.
func (v Value) identical(w Value) bool { return v.bits == w.bits && v.pointer == w.pointer }

// sameKey compares two normalized table keys.
func (v Value) sameKey(w Value) bool {
	return v.bits == w.bits && (v.pointer == w.pointer || v.isString() && !w.isNumber() && v.text() == w.text())
}

// address identifies an object or the bytes of a string. It differs between nodes and must not reach a script.
func (v Value) address() uintptr { return uintptr(v.pointer) }

// withHash returns a string with its hash filled in.
func (v Value) withHash() Value {
	if v.stringHash() == 0 {
		v.bits |= max(xxhash.Sum64String(v.text())&hashMask, 1) << hashShift
	}
	return v
}

// stringHash returns the hash that withHash has stored in a string. It is 0 for every other value but a number.
func (v Value) stringHash() uint32 { return uint32(v.bits>>hashShift) & hashMask }

// hash returns the hash of a normalized table key.
func (v Value) hash() uint32 {
	if v.isString() {
		return v.stringHash()
	}
	x := v.bits
	if !v.isNumber() {
		x = uint64(v.address())
	}
	x = (x ^ x>>32) * 0x9e3779b97f4a7c15
	return uint32((x ^ x>>32) * 0x9e3779b97f4a7c15 >> 32)
}
