package stdlib

import (
	"math"
	"strings"

	"shoal/internal/lua"
)

const (
	maxIntegerSize   = 32
	defaultAlignment = 8 // of the option "!" without a number
)

func (l *Libraries) structLibrary() *lua.Table {
	return NewTable(Functions{"pack": l.packStruct, "size": structSize, "unpack": structUnpack})
}

// layout reads a format such as ">I2i4" field by field.
type layout struct {
	s         *lua.State
	format    string // what has not been read
	bigEndian bool
	alignment int
	ignored   class // unknown options that are not an error

	// The current field.
	option byte
	size   int
}

func newLayout(s *lua.State) layout {
	format := checkString(s, 1)
	s.Spend(2 * len(format))
	return layout{s: s, format: BeforeZero(format), alignment: 1}
}

// next reads up to the next field, and reports whether there is one.
func (f *layout) next() bool {
	for f.format != "" {
		f.option, f.format = f.format[0], f.format[1:]
		switch f.option {
		case 'b', 'B', 'x':
			f.size = 1
		case 'h', 'H':
			f.size = 2
		case 'f':
			f.size = 4
		case 'l', 'L', 'T', 'd':
			f.size = 8
		case 's':
			f.size = 0
		case 'c':
			f.size = f.number(1)
		case 'i', 'I':
			if f.size = f.number(4); f.size > maxIntegerSize {
				f.s.Errorf("integral size %d is larger than limit of %d", f.size, maxIntegerSize)
			}
		default:
			f.applyControl()
			continue
		}
		return true
	}
	return false
}

// applyControl handles an option that is not a field.
func (f *layout) applyControl() {
	switch f.option {
	case ' ':
	case '>', '<':
		f.bigEndian = f.option == '>'
	case '!':
		if f.alignment = f.number(defaultAlignment); f.alignment == 0 || f.alignment&(f.alignment-1) != 0 {
			f.s.Errorf("alignment %d is not a power of 2", f.alignment)
		}
	default:
		if classes[f.option]&f.ignored == 0 {
			badArgument(f.s, 1, "invalid format option '"+singleBytes[f.option:][:1]+"'")
		}
	}
}

// number reads the number that follows an option, if there is one.
func (f *layout) number(fallback int) int {
	if f.format == "" || !isDigit(f.format[0]) {
		return fallback
	}
	n := 0
	for ; f.format != "" && isDigit(f.format[0]); f.format = f.format[1:] {
		if n = n*10 + int(f.format[0]-'0'); n > math.MaxInt32 {
			f.s.Errorf("integral size overflow")
		}
	}
	return n
}

// padding returns the number of bytes that align the current field after an offset.
func (f *layout) padding(offset int) int {
	if f.size == 0 || f.option == 'c' {
		return 0
	}
	unit := min(f.size, f.alignment)
	return (unit - offset&(unit-1)) & (unit - 1)
}

func (l *Libraries) packStruct(s *lua.State) int {
	f, b := newLayout(s), l.newBuffer(s)
	s.Push(lua.Nil) // Redis reports the first missing argument as nil
	for argument := 1; f.next(); {
		b.writeInteger(0, f.padding(len(b.b)), false)
		if f.option == 'x' {
			b.writeByte(0)
			continue
		}
		argument++
		switch f.option {
		case 'f':
			b.writeInteger(uint64(math.Float32bits(float32(checkNumber(s, argument)))), f.size, f.bigEndian)
		case 'd':
			b.writeInteger(math.Float64bits(checkNumber(s, argument)), f.size, f.bigEndian)
		case 's':
			b.write(checkString(s, argument))
			b.writeByte(0)
		case 'c':
			text := checkString(s, argument)
			if len(text) < f.size {
				badArgument(s, argument+1, "string too short") // Redis's number is one too high
			}
			if f.size > 0 {
				text = text[:f.size]
			}
			b.write(text)
		default:
			b.writeInteger(toUint64(checkNumber(s, argument)), f.size, f.bigEndian)
		}
	}
	return push(s, l.finish(&b))
}

func structUnpack(s *lua.State) int {
	f, data, offset := newLayout(s), checkString(s, 2), optionalInt(s, 3, 1)-1
	if offset < 0 {
		badArgument(s, 3, "offset must be 1 or greater")
	}
	field := func() string {
		if offset+f.size > len(data) {
			badArgument(s, 2, "data string too short")
		}
		return data[offset:][:f.size]
	}
	if f.format != "" {
		field() // checks the offset
	}
	arguments := s.Top()
	for ; f.next(); offset += f.size {
		if s.Top() >= maxValues-1 {
			s.Errorf("stack overflow (too many results)")
		}
		offset += f.padding(offset)
		switch raw := field(); f.option {
		case 'x':
		case 'c':
			if f.size == 0 {
				f.size = popSize(s, arguments)
			}
			s.Push(substring(s, field()))
		case 's':
			text, _, terminated := strings.Cut(data[offset:], "\x00")
			s.Spend(len(text) / copiedPerStep)
			if !terminated {
				s.Errorf("unfinished string in data")
			}
			s.Push(substring(s, text))
			f.size = len(text) + 1
		default:
			s.Push(lua.Number(f.decodeNumber(raw)))
		}
	}
	s.Push(lua.Int(offset + 1))
	return s.Top() - arguments
}

// popSize removes the last result, which is the length of a field "c0".
func popSize(s *lua.State, arguments int) int {
	size, ok := ToNumber(s, s.Get(-1))
	if !ok || s.Top() == arguments {
		s.Errorf("format 'c0' needs a previous size")
	}
	s.Pop()
	return int(min(toUint64(size), math.MaxUint32))
}

func (f *layout) decodeNumber(raw string) float64 {
	switch n := readInteger(raw, f.bigEndian); {
	case f.option == 'f':
		return float64(math.Float32frombits(uint32(n)))
	case f.option == 'd':
		return math.Float64frombits(n)
	case classes[f.option]&upperCase != 0:
		return float64(n)
	default:
		return float64(signExtend(n, f.size))
	}
}

func structSize(s *lua.State) int {
	f, size := newLayout(s), 0
	f.ignored = letters | digits
	for f.next() {
		if f.option == 's' {
			badArgument(s, 1, "option 's' has no fixed size")
		}
		if f.option == 'c' && f.size == 0 {
			badArgument(s, 1, "option 'c0' has no fixed size")
		}
		size += f.padding(size) + f.size
	}
	return push(s, lua.Int(size))
}
