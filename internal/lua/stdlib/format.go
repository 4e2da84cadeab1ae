package stdlib

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"shoal/internal/lua"
)

// maxDirectiveText bounds the output of a directive other than %q and a plain %s: "%99.99f" of the largest number.
const maxDirectiveText = 512

// format is string.format, which follows C's printf.
func (l *Libraries) format(s *lua.State) int {
	rest, b := checkString(s, 1), l.newBuffer(s)
	for argument := 1; ; {
		literal, after, found := strings.Cut(rest, "%")
		b.write(literal)
		if !found {
			return push(s, l.finish(&b))
		}
		s.Spend(numberSteps)
		if strings.HasPrefix(after, "%") {
			b.writeByte('%')
			rest = after[1:]
			continue
		}
		argument++
		if argument > s.Top() {
			badArgument(s, argument, "no value")
		}
		var d directive
		rest = d.parse(s, after)
		d.write(&b, argument)
	}
}

// directive is a conversion specification, such as "%-5.2f".
type directive struct {
	left, plus, space, alternate, zeros bool

	width     int
	precision int // negative if there is none
	verb      byte
}

// parse reads what follows the percent sign, and returns the rest of the format.
func (d *directive) parse(s *lua.State, format string) string {
	for flags := 0; format != "" && d.setFlag(format[0]); format = format[1:] {
		flags++
		if flags > 5 {
			s.Errorf("invalid format (repeated flags)")
		}
	}
	d.width, format = cutWidth(s, format)
	d.precision = -1
	if strings.HasPrefix(format, ".") {
		d.precision, format = cutWidth(s, format[1:])
	}
	if format == "" {
		return ""
	}
	d.verb = format[0]
	return format[1:]
}

func (d *directive) setFlag(c byte) bool {
	switch c {
	case '-':
		d.left = true
	case '+':
		d.plus = true
	case ' ':
		d.space = true
	case '#':
		d.alternate = true
	case '0':
		d.zeros = true
	default:
		return false
	}
	return true
}

// cutWidth reads a number of at most two digits.
func cutWidth(s *lua.State, format string) (n int, rest string) {
	for i := 0; format != "" && isDigit(format[0]); i, format = i+1, format[1:] {
		if i == 2 {
			s.Errorf("invalid format (width or precision too long)")
		}
		n = n*10 + int(format[0]-'0')
	}
	return n, format
}

// write formats an argument of the running function.
func (d *directive) write(b *buffer, argument int) {
	s := b.s
	b.reserve(maxDirectiveText)
	switch d.verb {
	case 'c':
		start, code := len(b.b), ToInt64(checkNumber(s, argument))
		if code != int64(int32(code)) {
			code = 0
		}
		b.b = d.appendPadded(b.b, "", []byte{byte(code)}, false)
		if zero := bytes.IndexByte(b.b[start:], 0); zero >= 0 {
			b.b = b.b[:start+zero]
		}
	case 'd', 'i':
		n := ToInt64(checkNumber(s, argument))
		magnitude := uint64(n)
		if n < 0 {
			magnitude = -magnitude
		}
		b.b = d.appendInteger(b.b, d.sign(n < 0), magnitude, 10)
	case 'u':
		b.b = d.appendInteger(b.b, "", toUint64(checkNumber(s, argument)), 10)
	case 'o':
		b.b = d.appendInteger(b.b, "", toUint64(checkNumber(s, argument)), 8)
	case 'x', 'X':
		b.b = d.appendHex(b.b, toUint64(checkNumber(s, argument)))
	case 'e', 'E', 'f', 'g', 'G':
		s.Spend(4 * max(d.precision, 6))
		b.b = d.appendFloat(b.b, checkNumber(s, argument))
	case 'q':
		writeQuoted(b, checkString(s, argument))
	case 's':
		d.writeString(b, checkString(s, argument))
	default:
		s.Errorf("invalid option '%%%s' to 'format'", BeforeZero(singleBytes[d.verb:][:1]))
	}
}

func (d *directive) writeString(b *buffer, text string) {
	const widest = 99
	if d.precision < 0 && len(text) > widest { // Redis copies such a string whole, including its zero bytes
		b.write(text)
		return
	}
	if d.precision >= 0 {
		text = text[:min(len(text), d.precision)]
	}
	b.b = d.appendPadded(b.b, BeforeZero(text), nil, false)
}

// appendPadded appends a prefix and a body, and fills them up to the width. Zeros go between the two.
func (d *directive) appendPadded(b []byte, prefix string, body []byte, zeros bool) []byte {
	missing := d.width - len(prefix) - len(body)
	switch {
	case d.left:
		return appendRepeated(append(append(b, prefix...), body...), ' ', missing)
	case zeros:
		return append(appendRepeated(append(b, prefix...), '0', missing), body...)
	}
	return append(append(appendRepeated(b, ' ', missing), prefix...), body...)
}

func appendRepeated(b []byte, c byte, n int) []byte {
	for range n {
		b = append(b, c)
	}
	return b
}

func (d *directive) sign(negative bool) string {
	switch {
	case negative:
		return "-"
	case d.plus:
		return "+"
	case d.space:
		return " "
	}
	return ""
}

func (d *directive) appendInteger(b []byte, prefix string, n uint64, base int) []byte {
	var digitSpace, bodySpace [24]byte
	number := strconv.AppendUint(digitSpace[:0], n, base)
	if n == 0 && d.precision == 0 {
		number = nil
	}
	body := append(appendRepeated(bodySpace[:0], '0', d.precision-len(number)), number...)
	if d.alternate && base == 8 && (len(body) == 0 || body[0] != '0') {
		prefix = "0"
	}
	return d.appendPadded(b, prefix, body, d.zeros && d.precision < 0)
}

func (d *directive) appendHex(b []byte, n uint64) []byte {
	start, prefix := len(b), ""
	if d.alternate && n != 0 {
		prefix = "0x"
	}
	b = d.appendInteger(b, prefix, n, 16)
	d.matchCase(b[start:])
	return b
}

// matchCase converts text to upper case if the verb is in upper case.
func (d *directive) matchCase(text []byte) {
	if classes[d.verb]&upperCase == 0 {
		return
	}
	for i, c := range text {
		if classes[c]&lowerCase != 0 {
			text[i] -= 'a' - 'A'
		}
	}
}

func (d *directive) appendFloat(b []byte, f float64) []byte {
	precision, verb := d.precision, d.verb|0x20
	if precision < 0 {
		precision = 6
	}
	var space [64]byte
	var body []byte
	finite := !math.IsInf(f, 0) && !math.IsNaN(f)
	switch {
	case !finite:
		body = lua.AppendNumber(space[:0], math.Abs(f), 14)
	case d.alternate:
		body = alternateFloat(math.Abs(f), verb, precision)
	default:
		body = strconv.AppendFloat(space[:0], math.Abs(f), verb, precision, 64)
	}
	d.matchCase(body)
	return d.appendPadded(b, d.sign(math.Signbit(f)), body, d.zeros && finite)
}

// alternateFloat formats a number with the flag #, which keeps the decimal point and trailing zeros.
func alternateFloat(f float64, verb byte, precision int) []byte {
	if verb == 'g' {
		verb, precision = 'e', max(precision, 1)-1
		_, after, _ := strings.Cut(strconv.FormatFloat(f, 'e', precision, 64), "e")
		if exponent, _ := strconv.Atoi(after); -4 <= exponent && exponent <= precision {
			verb, precision = 'f', precision-exponent
		}
	}
	return fmt.Appendf(nil, "%#.*"+string(verb), precision, f)
}

// writeQuoted writes a string as a Lua literal.
func writeQuoted(b *buffer, text string) {
	b.s.Spend(len(text) / scannedPerStep)
	b.writeByte('"')
	for i := range len(text) {
		switch c := text[i]; c {
		case '"', '\\', '\n':
			b.writeByte('\\')
			b.writeByte(c)
		case '\r':
			b.write(`\r`)
		case 0:
			b.write(`\000`)
		default:
			b.writeByte(c)
		}
	}
	b.writeByte('"')
}
