package script

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// stringFormat is string.format, whose rules are those of C's printf.
func stringFormat(a args) int {
	f := a.str(1)
	var b []byte
	arg := 1
	counted := 0
	for i := 0; i < len(f); i++ {
		if len(b)-counted > 1<<12 {
			a.take(len(b) - counted)
			counted = len(b)
		}
		if f[i] != '%' {
			b = append(b, f[i])
			continue
		}
		if i++; i < len(f) && f[i] == '%' {
			b = append(b, '%')
			continue
		}
		arg++
		spec, conversion := a.spec(f, &i)
		if arg > a.GetTop() && conversion != 0 {
			a.bad(arg, "no value")
		}
		switch conversion {
		case 'c':
			b = append(b, spec.pad(string([]byte{byte(a.int(arg))}), false)...)
		case 'd', 'i':
			b = append(b, spec.integer(int64(a.num(arg)))...)
		case 'o', 'u', 'x', 'X':
			b = append(b, spec.unsigned(unsigned(a.num(arg)), conversion)...)
		case 'e', 'E', 'f', 'g', 'G':
			b = append(b, spec.float(a.num(arg), conversion)...)
		case 'q':
			b = appendQuoted(b, a.str(arg))
		case 's':
			s := a.str(arg)
			a.take(len(s))
			if spec.precision < 0 && len(s) >= 100 { // the original leaves these to nobody else
				b = append(b, s...)
				continue
			}
			s, _, _ = strings.Cut(s, "\x00")
			if spec.precision >= 0 {
				s = s[:min(len(s), spec.precision)]
			}
			b = append(b, spec.pad(s, false)...)
		default:
			a.fail("invalid option '%%%c' to 'format'", conversion)
		}
	}
	a.take(len(b) - counted)
	return a.pushString(string(b))
}

// unsigned is what C makes of a double where it wants an unsigned integer.
func unsigned(f float64) uint64 {
	if f < 0 {
		return uint64(int64(f))
	}
	return uint64(f)
}

// spec is what stands between the percent sign and the conversion.
type spec struct {
	minus, plus, space, sharp, zero bool
	width, precision                int // a precision below 0: none
}

// spec reads from f[*i] on, and leaves *i at the conversion.
func (a args) spec(f string, i *int) (s spec, conversion byte) {
	begin := *i
	for ; *i < len(f) && strings.IndexByte("-+ #0", f[*i]) >= 0; *i++ {
		switch f[*i] {
		case '-':
			s.minus = true
		case '+':
			s.plus = true
		case ' ':
			s.space = true
		case '#':
			s.sharp = true
		case '0':
			s.zero = true
		}
	}
	if *i-begin > 5 {
		a.fail("invalid format (repeated flags)")
	}
	digits := func() (n int) {
		for k := 0; *i < len(f) && isDigit(f[*i]); k++ {
			if k == 2 {
				a.fail("invalid format (width or precision too long)")
			}
			n = n*10 + int(f[*i]-'0')
			*i++
		}
		return n
	}
	s.width, s.precision = digits(), -1
	if *i < len(f) && f[*i] == '.' {
		*i++
		s.precision = digits()
	}
	if *i < len(f) {
		conversion = f[*i]
	}
	return s, conversion
}

// pad fills a text up to the width. Zeros go behind the sign and "0x".
func (s *spec) pad(text string, zeros bool) string {
	n := s.width - len(text)
	switch {
	case n <= 0:
		return text
	case s.minus:
		return text + strings.Repeat(" ", n)
	case zeros && s.zero:
		head := 0
		if strings.IndexByte("+- ", text[0]) >= 0 {
			head = 1
		}
		if len(text) > head+1 && text[head] == '0' && text[head+1]|0x20 == 'x' {
			head += 2
		}
		return text[:head] + strings.Repeat("0", n) + text[head:]
	}
	return strings.Repeat(" ", n) + text
}

func (s *spec) sign(negative bool) string {
	switch {
	case negative:
		return "-"
	case s.plus:
		return "+"
	case s.space:
		return " "
	}
	return ""
}

func (s *spec) digits(text string) string {
	if s.precision == 0 && text == "0" {
		return ""
	}
	return strings.Repeat("0", max(0, s.precision-len(text))) + text
}

func (s *spec) integer(n int64) string {
	text := strings.TrimPrefix(strconv.FormatInt(n, 10), "-")
	return s.pad(s.sign(n < 0)+s.digits(text), s.precision < 0)
}

func (s *spec) unsigned(n uint64, conversion byte) string {
	base := map[byte]int{'o': 8, 'u': 10, 'x': 16, 'X': 16}[conversion]
	text := s.digits(strconv.FormatUint(n, base))
	switch {
	case s.sharp && base == 8 && !strings.HasPrefix(text, "0"):
		text = "0" + text
	case s.sharp && base == 16 && n != 0:
		text = "0x" + text
	}
	if conversion == 'X' {
		text = strings.ToUpper(text)
	}
	return s.pad(text, s.precision < 0)
}

func (s *spec) float(f float64, conversion byte) string {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		text := strings.TrimPrefix(formatNumber(f, 6), "-")
		if conversion < 'a' {
			text = strings.ToUpper(text)
		}
		return s.pad(s.sign(math.Signbit(f))+text, false)
	}
	precision := s.precision
	if precision < 0 {
		precision = 6
	}
	verb := "%." + strconv.Itoa(precision) + string(conversion)
	if s.sharp {
		verb = "%#" + verb[1:]
	}
	return s.pad(s.sign(math.Signbit(f))+fmt.Sprintf(verb, math.Abs(f)), true)
}

// appendQuoted writes a string as Lua reads it.
func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; c {
		case '"', '\\', '\n':
			b = append(b, '\\', c)
		case '\r':
			b = append(b, `\r`...)
		case 0:
			b = append(b, `\000`...)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
