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

func isDigit(c byte) bool    { return c-'0' <= 9 }
func isHexDigit(c byte) bool { return classes[c]&hexDigits != 0 }

// byteSet is a set of bytes.
type byteSet [4]uint64

var allBytes = byteSet{}.complement()

func (set *byteSet) has(c byte) bool { return set[c>>6]>>(c&63)&1 != 0 }

func (set *byteSet) addRange(first, last byte) {
	for c := int(first); c <= int(last); c++ {
		set[c>>6] |= 1 << (c & 63)
	}
}

func (set *byteSet) addAll(other *byteSet) {
	for i := range set {
		set[i] |= other[i]
	}
}

func (set byteSet) complement() byteSet { return byteSet{^set[0], ^set[1], ^set[2], ^set[3]} }

// literalSets has the set that consists of each byte.
var literalSets = func() (sets [256]byteSet) {
	for c := range sets {
		sets[c].addRange(byte(c), byte(c))
	}
	return sets
}()

// escapeSets has the set that each byte stands for after a percent sign. An upper-case letter negates its class.
var escapeSets = func() [256]byteSet {
	sets := literalSets
	for name, members := range [...]class{
		'a': letters, 'c': controls, 'd': digits, 'l': lowerCase, 'p': punctuation, 's': spaces, 'u': upperCase,
		'w': letters | digits, 'x': hexDigits, 'z': zeroByte,
	} {
		if members == 0 {
			continue
		}
		var set byteSet
		for c := range classes {
			if classes[c]&members != 0 {
				set.addAll(&literalSets[c])
			}
		}
		sets[name], sets[name-'a'+'A'] = set, set.complement()
	}
	return sets
}()
