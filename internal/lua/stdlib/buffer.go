package stdlib

import (
	"strings"

	"shoal/internal/lua"
)

const (
	smallBuffer = 32 << 10 // up to this capacity, a buffer is reused and its result is a copy

	// copyPiece is the most that is copied at once. Go cannot interrupt a copy, and a garbage collector that waits for
	// one stops all other goroutines.
	copyPiece = 256 << 10

	// SharingAllowance is how much a run may allocate before substrings become copies.
	SharingAllowance = 256 << 10
)

// buffer builds a string, and counts its memory before it grows.
type buffer struct {
	s *lua.State
	b []byte
}

// newBuffer borrows the spare memory. A function that is called before finish returns it gets memory of its own.
func (l *Libraries) newBuffer(s *lua.State) buffer {
	b := buffer{s, l.spareBytes[:0]}
	l.spareBytes = nil
	return b
}

// finish returns the content of a buffer, which must not be used afterwards.
func (l *Libraries) finish(b *buffer) lua.Value {
	if cap(b.b) > smallBuffer && len(b.b) >= cap(b.b)/2 {
		return lua.OwnedString(b.b)
	}
	if cap(b.b) <= smallBuffer {
		l.spareBytes = b.b
	}
	b.s.Alloc(len(b.b))
	return lua.String(string(b.b))
}

// reserve makes room for n more bytes, which the caller may then append to b.b.
func (b *buffer) reserve(n int) {
	if n > cap(b.b)-len(b.b) {
		b.grow(n)
	}
}

func (b *buffer) grow(n int) {
	size := max(len(b.b)+n, cap(b.b)+cap(b.b)/2, 256)
	b.s.Alloc(size - cap(b.b))
	old := b.b
	b.b = make([]byte, 0, size)
	for len(old) > 0 {
		old = appendPiece(b, old)
	}
}

// appendPiece is not inlined, because a call is where the scheduler can stop a goroutine.
//
//go:noinline
func appendPiece[T string | []byte](b *buffer, text T) (rest T) {
	n := min(len(text), copyPiece)
	b.b = append(b.b, text[:n]...)
	return text[n:]
}

func (b *buffer) write(text string) {
	b.reserve(len(text))
	for len(text) > copyPiece {
		text = appendPiece(b, text)
	}
	b.b = append(b.b, text...)
}

func (b *buffer) writeByte(c byte) {
	b.reserve(1)
	b.b = append(b.b, c)
}

// maxNumberText is the length of the longest number that Lua prints.
const maxNumberText = 24

// writeValue writes a string or a number, and reports whether the value is one.
func (b *buffer) writeValue(v lua.Value) bool {
	if text, ok := v.AsString(); ok {
		b.write(text)
		return true
	}
	f, ok := v.AsNumber()
	if ok {
		b.s.Spend(numberSteps)
		b.reserve(maxNumberText)
		b.b = lua.AppendNumber(b.b, f, 14)
	}
	return ok
}

// numberSteps is the cost of printing a number.
const numberSteps = 8

// MayShare reports whether strings may point into longer ones. The memory limit sees only the shorter string, so this
// is allowed only while the run has allocated too little to hide much. Most runs never get beyond that.
func MayShare(s *lua.State) bool { return s.Allocated() < SharingAllowance }

// singleBytes has every string of one byte.
var singleBytes = func() string {
	var all [256]byte
	for i := range all {
		all[i] = byte(i)
	}
	return string(all[:])
}()

// substring returns a part of a Lua string as a value.
func substring(s *lua.State, part string) lua.Value {
	switch {
	case len(part) == 1:
		return lua.String(singleBytes[part[0]:][:1])
	case MayShare(s):
		return lua.String(part)
	}
	s.Alloc(len(part))
	return lua.String(strings.Clone(part))
}
