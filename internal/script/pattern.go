package script

import "strings"

// matcher matches Lua's patterns. Each step is counted: a pattern may take time that grows with any power of the
// subject's length.
type matcher struct {
	a       args
	s, p    string
	level   int // captures that were begun
	depth   int
	steps   int
	capture [maxCaptures]struct{ at, size int }
}

const (
	maxCaptures  = 32
	maxPatterns  = 5000 // pieces of a pattern that wait for each other
	sizeOpen     = -1   // of a capture that has no end yet
	sizePosition = -2   // of one that is a place
)

func (m *matcher) reset() { m.level, m.depth = 0, 0 }

func (m *matcher) step() {
	if m.steps++; m.steps == 64 {
		m.a.spend(m.steps / 2)
		m.steps = 0
	}
}

// match matches the pattern from pi on with the subject from si on, and answers where the match ends, -1 when there is
// none.
func (m *matcher) match(si, pi int) int {
	if m.depth++; m.depth > maxPatterns {
		m.a.fail("pattern too complex")
	}
	defer func() { m.depth-- }()
	for {
		m.step()
		if pi == len(m.p) {
			return si
		}
		switch m.p[pi] {
		case '(':
			if pi+1 < len(m.p) && m.p[pi+1] == ')' {
				return m.open(si, pi+2, sizePosition)
			}
			return m.open(si, pi+1, sizeOpen)
		case ')':
			return m.close(si, pi+1)
		case '$':
			if pi+1 == len(m.p) {
				if si == len(m.s) {
					return si
				}
				return -1
			}
		case '%':
			if pi+1 < len(m.p) {
				switch next := m.p[pi+1]; {
				case next == 'b':
					if si = m.balance(si, pi+2); si < 0 {
						return -1
					}
					pi += 4
					continue
				case next == 'f':
					pi += 2
					if pi == len(m.p) || m.p[pi] != '[' {
						m.a.fail("missing '[' after '%%f' in pattern")
					}
					end := m.classEnd(pi)
					var before, after byte
					if si > 0 {
						before = m.s[si-1]
					}
					if si < len(m.s) {
						after = m.s[si]
					}
					if m.inSet(before, pi, end-1) || !m.inSet(after, pi, end-1) {
						return -1
					}
					pi = end
					continue
				case '0' <= next && next <= '9':
					if si = m.again(si, next); si < 0 {
						return -1
					}
					pi += 2
					continue
				}
			}
		}
		end := m.classEnd(pi)
		var how byte
		if end < len(m.p) {
			how = m.p[end]
		}
		switch how {
		case '?':
			if m.one(si, pi, end) {
				if r := m.match(si+1, end+1); r >= 0 {
					return r
				}
			}
			pi = end + 1
		case '*':
			return m.most(si, pi, end)
		case '+':
			if !m.one(si, pi, end) {
				return -1
			}
			return m.most(si+1, pi, end)
		case '-':
			for {
				if r := m.match(si, end+1); r >= 0 {
					return r
				}
				if !m.one(si, pi, end) {
					return -1
				}
				si++
			}
		default:
			if !m.one(si, pi, end) {
				return -1
			}
			si, pi = si+1, end
		}
	}
}

func (m *matcher) most(si, pi, end int) int {
	n := 0
	for m.one(si+n, pi, end) {
		n++
	}
	for ; n >= 0; n-- {
		if r := m.match(si+n, end+1); r >= 0 {
			return r
		}
	}
	return -1
}

func (m *matcher) open(si, pi, size int) int {
	if m.level == maxCaptures {
		m.a.fail("too many captures")
	}
	m.capture[m.level].at, m.capture[m.level].size = si, size
	m.level++
	r := m.match(si, pi)
	if r < 0 {
		m.level--
	}
	return r
}

func (m *matcher) close(si, pi int) int {
	l := m.level - 1
	for ; l >= 0 && m.capture[l].size != sizeOpen; l-- {
	}
	if l < 0 {
		m.a.fail("invalid pattern capture")
	}
	m.capture[l].size = si - m.capture[l].at
	r := m.match(si, pi)
	if r < 0 {
		m.capture[l].size = sizeOpen
	}
	return r
}

// balance matches "%bxy".
func (m *matcher) balance(si, pi int) int {
	if pi+1 >= len(m.p) {
		m.a.fail("unbalanced pattern")
	}
	if si >= len(m.s) || m.s[si] != m.p[pi] {
		return -1
	}
	for depth, i := 1, si+1; i < len(m.s); i++ {
		m.step()
		switch m.s[i] {
		case m.p[pi+1]:
			if depth--; depth == 0 {
				return i + 1
			}
		case m.p[pi]:
			depth++
		}
	}
	return -1
}

// again matches what a capture has matched.
func (m *matcher) again(si int, digit byte) int {
	l := int(digit) - '1'
	if l < 0 || l >= m.level || m.capture[l].size == sizeOpen {
		m.a.fail("invalid capture index")
	}
	c := m.capture[l]
	if c.size < 0 {
		return -1
	}
	m.a.spend(c.size >> 6)
	if strings.HasPrefix(m.s[si:], m.s[c.at:c.at+c.size]) {
		return si + c.size
	}
	return -1
}

// classEnd is where the single character's pattern at pi ends.
func (m *matcher) classEnd(pi int) int {
	c := m.p[pi]
	pi++
	switch c {
	case '%':
		if pi == len(m.p) {
			m.a.fail("malformed pattern (ends with '%%')")
		}
		return pi + 1
	case '[':
		if pi < len(m.p) && m.p[pi] == '^' {
			pi++
		}
		for { // the first character belongs to the set, whatever it is
			m.step()
			if pi < len(m.p) && m.p[pi] == '%' {
				pi++
			}
			if pi++; pi >= len(m.p) {
				m.a.fail("malformed pattern (missing ']')")
			}
			if m.p[pi] == ']' {
				break
			}
		}
		return pi + 1
	}
	return pi
}

func (m *matcher) one(si, pi, end int) bool {
	m.step()
	if si >= len(m.s) {
		return false
	}
	c := m.s[si]
	switch m.p[pi] {
	case '.':
		return true
	case '%':
		return inClass(c, m.p[pi+1])
	case '[':
		return m.inSet(c, pi, end-1)
	}
	return m.p[pi] == c
}

// inSet looks for a character in the set that begins at pi with "[" and ends at end with "]".
func (m *matcher) inSet(c byte, pi, end int) bool {
	found := true
	pi++
	if m.p[pi] == '^' {
		found = false
		pi++
	}
	for ; pi < end; pi++ {
		m.step()
		switch {
		case m.p[pi] == '%':
			if pi++; inClass(c, m.p[pi]) {
				return found
			}
		case pi+2 < end && m.p[pi+1] == '-':
			if m.p[pi] <= c && c <= m.p[pi+2] {
				return found
			}
			pi += 2
		case m.p[pi] == c:
			return found
		}
	}
	return !found
}

func inClass(c, class byte) bool {
	in := false
	switch class | 0x20 {
	case 'a':
		in = isLetter(c)
	case 'd':
		in = isDigit(c)
	case 'l':
		in = 'a' <= c && c <= 'z'
	case 's':
		in = strings.IndexByte(spaces, c) >= 0
	case 'u':
		in = 'A' <= c && c <= 'Z'
	case 'w':
		in = isLetter(c) || isDigit(c)
	case 'x':
		in = isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'f'
	case 'p':
		in = ' ' < c && c < 0x7f && !isLetter(c) && !isDigit(c)
	case 'c':
		in = c < ' ' || c == 0x7f
	case 'z':
		in = c == 0
	default:
		return class == c
	}
	if !isLetter(class) {
		return class == c
	}
	return in == (class >= 'a')
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
