package types

import "shoal/internal/tally"

// bitfield is BITFIELD key [GET type offset | OVERFLOW how | SET type offset value | INCRBY type offset increment ...].
// With readOnly it is BITFIELD_RO, which accepts only GET.
func bitfield(readOnly bool) func(*Call) {
	return func(c *Call) {
		ops, errText := parseFieldOps(c.Args)
		size := int64(0) // the end of the bytes that are written
		for i := range ops {
			if x := &ops[i]; x.does != fieldGet {
				size = max(size, x.offset/8+x.bytes())
			}
		}
		if errText == "" && size > 0 && readOnly {
			errText = "ERR BITFIELD_RO only supports the GET subcommand"
		}
		if errText != "" {
			c.fail(errText)
			return
		}
		s, ok := c.openString()
		if !ok {
			return
		}
		if s.outgrowsKey(size) {
			c.fail(errBitOffset)
			return
		}
		grew, changed := s.size() < size, false
		if grew {
			s.write(size, nil)
		}
		b := appendArray(nil, len(ops))
		for i := range ops {
			n, ok, wrote := ops[i].run(&s)
			changed = changed || wrote || ok && grew && ops[i].does != fieldGet
			if ok {
				b = appendInt(b, n)
			} else {
				b = appendNull(b)
			}
		}
		if grew || changed {
			s.close()
		}
		if changed {
			c.event(StringEvents, "setbit")
		}
		c.tree(b)
	}
}

// field is an integer within a string, as two's complement if it is signed. Unsigned ones have up to 63 bits.
type field struct {
	offset int64 // bits
	width  int   // bits
	signed bool
}

// fieldOp is one operation on a field.
type fieldOp struct {
	field
	does     fieldVerb
	overflow overflow
	number   int64 // the value or the increment
}

type fieldVerb uint8

const (
	fieldGet fieldVerb = iota
	fieldSet
	fieldAdd
)

// overflow says how to handle a number that does not fit.
type overflow uint8

const (
	wrap     overflow = iota // discard the upper bits
	saturate                 // use the nearest value that fits
	refuse                   // leave the field unchanged
)

func parseFieldOps(args [][]byte) (ops []fieldOp, errText string) {
	how := wrap
	for len(args) > 0 {
		x := fieldOp{overflow: how}
		switch more := len(args) - 1; {
		case Is(args[0], "get") && more >= 2:
		case Is(args[0], "set") && more >= 3:
			x.does = fieldSet
		case Is(args[0], "incrby") && more >= 3:
			x.does = fieldAdd
		case Is(args[0], "overflow") && more >= 1:
			switch {
			case Is(args[1], "wrap"):
				how = wrap
			case Is(args[1], "sat"):
				how = saturate
			case Is(args[1], "fail"):
				how = refuse
			default:
				return nil, "ERR Invalid OVERFLOW type specified"
			}
			args = args[2:]
			continue
		default:
			return nil, errSyntax
		}
		if x.field, errText = parseField(args[1], args[2]); errText != "" {
			return nil, errText
		}
		args = args[3:]
		if x.does != fieldGet {
			var ok bool
			if x.number, ok = ParseInt(args[0]); !ok {
				return nil, errNotInteger
			}
			args = args[1:]
		}
		ops = append(ops, x)
	}
	return ops, ""
}

// parseField parses a type, such as u8 or i64, and an offset in bits, or in fields if it is prefixed with #.
func parseField(kind, offset []byte) (f field, errText string) {
	f.signed = len(kind) > 0 && kind[0] == 'i'
	if !f.signed && (len(kind) == 0 || kind[0] != 'u') {
		return f, errFieldType
	}
	width, ok := ParseInt(kind[1:])
	if !ok || width < 1 || width > 64 || width > 63 && !f.signed {
		return f, errFieldType
	}
	f.width = int(width)
	times := int64(1)
	if len(offset) > 0 && offset[0] == '#' {
		times, offset = width, offset[1:]
	}
	if f.offset, ok = parseBitOffset(offset); !ok || f.offset*times/8 >= MaxString {
		return f, errBitOffset
	}
	f.offset *= times
	return f, ""
}

// run applies the operation and returns the field's value, or its old value for SET. ok is false if it was refused.
// wrote reports whether the bytes changed.
func (x *fieldOp) run(s *stringValue) (n int64, ok, wrote bool) {
	var buffer [9]byte
	b := buffer[:x.bytes()]
	s.read(b, x.offset/8)
	was := x.get(b)
	if x.does == fieldGet {
		return was, true, false
	}
	next, by := x.number, int64(0)
	if x.does == fieldAdd {
		next, by = was, x.number
	}
	if next, ok = x.fit(next, by, x.overflow); !ok {
		return 0, false, false
	}
	if next != was {
		x.set(b, next)
		s.write(x.offset/8, b)
	}
	if x.does == fieldSet {
		return was, true, next != was
	}
	return next, true, next != was
}

// bytes returns the number of bytes that hold bits of the field.
func (f *field) bytes() int64 { return (f.offset%8 + int64(f.width) + 7) / 8 }

// get and set take the bytes that hold the field.

func (f *field) get(b []byte) int64 {
	v := uint64(0)
	for i := range int64(f.width) {
		v = v<<1 | uint64(bitAt(b, f.offset%8+i))
	}
	return f.cut(v)
}

func (f *field) set(b []byte, n int64) {
	for i := range int64(f.width) {
		at, bit := f.offset%8+i, byte(n>>(int64(f.width)-1-i)&1)
		b[at/8] = b[at/8]&^(0x80>>(at%8)) | bit<<(7-at%8)
	}
}

// cut truncates a number to the field's width.
func (f *field) cut(v uint64) int64 {
	spare := 64 - f.width
	if f.signed {
		return int64(v<<spare) >> spare
	}
	return int64(v << spare >> spare)
}

// fit adds two numbers and applies the overflow rule if the sum does not fit the field.
func (f *field) fit(n, by int64, how overflow) (fits int64, ok bool) {
	low, high := int64(0), int64(uint64(1)<<f.width-1)
	if f.signed {
		low, high = -1<<(f.width-1), int64(uint64(1)<<(f.width-1)-1)
	}
	sum, whole := tally.AddInt(n, by)
	// For an unsigned field, Redis treats a negative number as a large one.
	above := whole && sum > high || !whole && by > 0 || !f.signed && n < 0
	below := !above && (!whole || sum < low)
	switch {
	case !above && !below:
		return sum, true
	case how == refuse:
		return 0, false
	case how == wrap:
		return f.cut(uint64(n) + uint64(by)), true
	case above:
		return high, true
	}
	return low, true
}
