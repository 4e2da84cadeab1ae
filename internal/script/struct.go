package script

import (
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

var structFunctions = map[string]function{"pack": structPack, "unpack": structUnpack, "size": structSize}

const (
	maxIntSize = 32 // bytes of an integer in a structure
	maxAlign   = 8
)

// layout reads a format such as ">I2i4" option by option.
type layout struct {
	args
	format string
	big    bool
	align  int
	at     int // in the structure
}

func (l *layout) number(otherwise int) int {
	if l.format == "" || !isDigit(l.format[0]) {
		return otherwise
	}
	n := 0
	for l.format != "" && isDigit(l.format[0]) {
		if n > (math.MaxInt32-9)/10 {
			l.fail("integral size overflow")
		}
		n = n*10 + int(l.format[0]-'0')
		l.format = l.format[1:]
	}
	return n
}

// next is the next option that stands for bytes, with how many, and how many before it are padding.
func (l *layout) next() (option byte, size, padding int, ok bool) {
	for l.format != "" {
		option = l.format[0]
		l.format = l.format[1:]
		switch option {
		case 'b', 'B', 'x':
			size = 1
		case 'h', 'H':
			size = 2
		case 'f':
			size = 4
		case 'l', 'L', 'T', 'd':
			size = 8
		case 's':
			return option, 0, 0, true
		case 'c':
			return option, l.number(1), 0, true
		case 'i', 'I':
			if size = l.number(4); size > maxIntSize {
				l.fail("integral size %d is larger than limit of %d", size, maxIntSize)
			}
		default:
			l.control(option)
			continue
		}
		if unit := min(size, l.align); unit > 0 {
			padding = (unit - l.at&(unit-1)) & (unit - 1)
		}
		return option, size, padding, true
	}
	return 0, 0, 0, false
}

func (l *layout) control(option byte) {
	switch option {
	case ' ':
	case '>':
		l.big = true
	case '<':
		l.big = false
	case '!':
		n := l.number(maxAlign)
		if n <= 0 || n&(n-1) != 0 {
			l.fail("alignment %d is not a power of 2", n)
		}
		l.align = n
	default:
		l.bad(1, "invalid format option '"+string(rune(option))+"'")
	}
}

func structPack(a args) int {
	l := layout{args: a, format: a.str(1), align: 1}
	var b []byte
	arg := 1
	for {
		option, size, padding, ok := l.next()
		if !ok {
			return a.pushString(string(b))
		}
		a.take(size + padding + 1)
		b = append(b, make([]byte, padding)...)
		switch option {
		case 'x':
			b = append(b, 0)
		case 'f':
			arg++
			b = l.put(b, uint64(math.Float32bits(float32(a.num(arg)))), size)
		case 'd':
			arg++
			b = l.put(b, math.Float64bits(a.num(arg)), size)
		case 'c', 's':
			arg++
			s := a.str(arg)
			if size == 0 {
				size = len(s)
			}
			if len(s) < size {
				a.bad(arg+1, "string too short")
			}
			a.take(size)
			if b = append(b, s[:size]...); option == 's' {
				b = append(b, 0)
			}
		default:
			arg++
			b = l.put(b, unsigned(a.num(arg)), size)
		}
		l.at = len(b)
	}
}

func (l *layout) put(b []byte, n uint64, size int) []byte {
	for i := range size {
		at := i
		if l.big {
			at = size - 1 - i
		}
		if at < 8 {
			b = append(b, byte(n>>(8*at)))
		} else {
			b = append(b, 0)
		}
	}
	return b
}

func (l *layout) get(s string) (n uint64) {
	for i := range len(s) {
		if l.big {
			n = n<<8 | uint64(s[i])
		} else {
			n = n<<8 | uint64(s[len(s)-1-i])
		}
	}
	return n
}

func structUnpack(a args) int {
	data, start := a.str(2), a.optInt(3, 1)
	if start < 1 {
		a.bad(3, "offset must be 1 or greater")
	}
	l := layout{args: a, format: a.str(1), align: 1, at: start - 1}
	var values []lua.LValue
	for {
		option, size, padding, ok := l.next()
		if !ok {
			break
		}
		l.at += padding
		room := func() {
			if size > len(data) || l.at > len(data)-size {
				a.bad(2, "data string too short")
			}
		}
		room()
		switch option {
		case 'x':
		case 'f':
			values = append(values, lua.LNumber(math.Float32frombits(uint32(l.get(data[l.at:l.at+size])))))
		case 'd':
			values = append(values, lua.LNumber(math.Float64frombits(l.get(data[l.at:l.at+size]))))
		case 'c':
			if size == 0 {
				last, ok := lua.LValue(lua.LNil), len(values) > 0
				if ok {
					last = values[len(values)-1]
				}
				n, isNumber := toNumber(last)
				if !isNumber {
					a.fail("format 'c0' needs a previous size")
				}
				if n < 0 || n > float64(len(data)) {
					n = float64(len(data) + 1)
				}
				values, size = values[:len(values)-1], int(n)
				room()
			}
			values = append(values, lua.LString(data[l.at:l.at+size]))
		case 's':
			end := strings.IndexByte(data[l.at:], 0)
			if end < 0 {
				a.fail("unfinished string in data")
			}
			values = append(values, lua.LString(data[l.at:l.at+end]))
			size = end + 1
		default:
			values = append(values, l.integer(option, data[l.at:l.at+size]))
		}
		a.take(sizeSlot)
		if l.at += size; len(values) >= maxResults {
			a.fail("too many results")
		}
	}
	for _, v := range values {
		a.Push(v)
	}
	return len(values) + a.push(float64(l.at+1))
}

func (l *layout) integer(option byte, s string) lua.LValue {
	n := l.get(s)
	if option < 'a' {
		return lua.LNumber(n)
	}
	if free := 64 - 8*len(s); free > 0 {
		return lua.LNumber(int64(n<<free) >> free)
	}
	return lua.LNumber(int64(n))
}

func structSize(a args) int {
	l := layout{args: a, format: a.str(1), align: 1}
	for {
		option, size, padding, ok := l.next()
		if !ok {
			return a.push(float64(l.at))
		}
		if option == 's' {
			a.bad(1, "option 's' has no fixed size")
		}
		if option == 'c' && size == 0 {
			a.bad(1, "option 'c0' has no fixed size")
		}
		l.at += padding + size
	}
}
