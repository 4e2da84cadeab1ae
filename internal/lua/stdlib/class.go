package stdlib

// class is a set of character classes of the C locale.
type class uint16

const (
	lowerCase class = 1 << iota
	upperCase
	digits
	hexDigits
	spaces
	punctuation
	controls
	zeroByte
	special // has a meaning in patterns

	letters = lowerCase | upperCase
)

// classes has the classes of each byte.
var classes = func() (table [256]class) {
	addRange := func(c class, first, last byte) {
		for b := first; b <= last; b++ {
			table[b] |= c
		}
	}
	addRange(lowerCase, 'a', 'z')
	addRange(upperCase, 'A', 'Z')
	addRange(digits|hexDigits, '0', '9')
	addRange(hexDigits, 'a', 'f')
	addRange(hexDigits, 'A', 'F')
	addRange(spaces, '\t', '\r')
	addRange(controls, 0, ' '-1)
	table[' '] |= spaces
	table[0x7f] |= controls
	table[0] |= zeroByte
	for b := '!'; b <= '~'; b++ {
		if table[b] == 0 {
			table[b] = punctuation
		}
	}
	for _, b := range "^$*+?.([%-" {
		table[b] |= special
	}
	return table
}()

// namedClasses has the class that each letter stands for after a percent sign. An upper-case letter negates it.
var namedClasses = func() [256]class {
	table := [256]class{
		'a': letters, 'c': controls, 'd': digits, 'l': lowerCase, 'p': punctuation, 's': spaces, 'u': upperCase,
		'w': letters | digits, 'x': hexDigits, 'z': zeroByte,
	}
	copy(table['A':'Z'+1], table['a':])
	return table
}()

// matchesEscape reports whether a byte matches the pattern that consists of a percent sign and name.
func matchesEscape(c, name byte) bool {
	if named := namedClasses[name]; named != 0 {
		return (classes[c]&named != 0) == (name >= 'a')
	}
	return c == name
}

// matchesSet reports whether a byte is in a set, which is given without its brackets.
func matchesSet(c byte, set string) bool {
	i, member := 0, true
	if set[0] == '^' {
		i, member = 1, false
	}
	for ; i < len(set); i++ {
		switch {
		case set[i] == '%' && i+1 == len(set): // a range has taken its partner, so it escapes the closing bracket
			return (c == ']') == member
		case set[i] == '%':
			if i++; matchesEscape(c, set[i]) {
				return member
			}
		case i+2 < len(set) && set[i+1] == '-':
			if set[i] <= c && c <= set[i+2] {
				return member
			}
			i += 2
		case set[i] == c:
			return member
		}
	}
	return !member
}

func isDigit(c byte) bool    { return c-'0' <= 9 }
func isHexDigit(c byte) bool { return classes[c]&hexDigits != 0 }
