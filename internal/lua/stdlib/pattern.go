package stdlib

import (
	"strings"

	"shoal/internal/lua"
)

// matcher matches a Lua pattern by backtracking. It counts every step, because the time can grow with any power of the
// subject's length. Its methods take an offset in the subject (at) and one in the pattern (p).
type matcher struct {
	s                *lua.State
	subject, pattern string
	anchored         bool

	start, end int // of the last match
	count      int // captures that have been opened
	depth      int
	captures   [maxCaptures]capture
}

type capture struct{ start, length int32 }

const (
	maxCaptures   = 32
	maxMatchDepth = 5000 // choices that can be undone

	// The lengths of special captures.
	unfinished   = -1
	positionOnly = -2

	noMatch = -1
)

// init prepares a search. As in Lua 5.1, a zero byte ends the pattern.
func (m *matcher) init(s *lua.State, subject, pattern string, allowAnchor bool) {
	s.Spend(len(pattern) / copiedPerStep)
	m.s, m.subject, m.pattern = s, subject, BeforeZero(pattern)
	if allowAnchor {
		m.pattern, m.anchored = strings.CutPrefix(m.pattern, "^")
	}
}

// search looks for the first match at or after an offset.
func (m *matcher) search(at int) bool {
	for ; at <= len(m.subject); at++ {
		m.count = 0
		if end := m.match(at, 0); end != noMatch {
			m.start, m.end = at, end
			return true
		}
		if m.anchored {
			break
		}
	}
	return false
}

func (m *matcher) matched() string { return m.subject[m.start:m.end] }

// resumeAt returns the offset at which the search for the next match starts.
func (m *matcher) resumeAt() int { return max(m.end, m.start+1) }

// try is match for a choice that may be undone.
func (m *matcher) try(at, p int) int {
	if p == len(m.pattern) {
		return at
	}
	if m.depth++; m.depth > maxMatchDepth {
		m.s.Errorf("pattern too complex")
	}
	end := m.match(at, p)
	m.depth--
	return end
}

// match matches the rest of the pattern, and returns the end of the match or noMatch.
func (m *matcher) match(at, p int) int {
	pattern := m.pattern
	for at != noMatch {
		m.s.Spend(1)
		if p == len(pattern) {
			break
		}
		var following byte
		if p+1 < len(pattern) {
			following = pattern[p+1]
		}
		switch c := pattern[p]; {
		case c == '(' && following == ')':
			return m.openCapture(at, p+2, positionOnly)
		case c == '(':
			return m.openCapture(at, p+1, unfinished)
		case c == ')':
			return m.closeCapture(at, p+1)
		case c == '$' && p+1 == len(pattern):
			if at < len(m.subject) {
				return noMatch
			}
			return at
		case c == '%' && following == 'b':
			at, p = m.balanced(at, p+2), p+4
			continue
		case c == '%' && following == 'f':
			at, p = m.frontier(at, p+2)
			continue
		case c == '%' && isDigit(following):
			at, p = m.backReference(at, int(following)-'1'), p+2
			continue
		}

		item := m.item(p)
		p += len(item)
		var quantifier byte
		if p < len(pattern) {
			quantifier = pattern[p]
		}
		switch quantifier {
		case '?':
			if p++; m.matchesItem(at, item) {
				if end := m.try(at+1, p); end != noMatch {
					return end
				}
			}
		case '*':
			return m.longest(at, item, 0, p+1)
		case '+':
			return m.longest(at, item, 1, p+1)
		case '-':
			return m.shortest(at, item, p+1)
		default:
			if !m.matchesItem(at, item) {
				return noMatch
			}
			at++
		}
	}
	return at
}

// item returns the part of the pattern at p that matches a single byte.
func (m *matcher) item(p int) string {
	rest := m.pattern[p:]
	switch rest[0] {
	case '%':
		if len(rest) == 1 {
			m.s.Errorf("malformed pattern (ends with '%%')")
		}
		return rest[:2]
	case '[':
		return m.set(rest)
	}
	return rest[:1]
}

// set returns the bracketed set with which a pattern begins.
func (m *matcher) set(pattern string) string {
	i := 1
	if strings.HasPrefix(pattern, "[^") {
		i++
	}
	for first := i; i < len(pattern); i++ {
		if pattern[i] == '%' {
			i++
		} else if pattern[i] == ']' && i > first {
			m.s.Spend(i / scannedPerStep)
			return pattern[:i+1]
		}
	}
	m.s.Errorf("malformed pattern (missing ']')")
	return ""
}

func (m *matcher) matchesItem(at int, item string) bool {
	if at >= len(m.subject) {
		return false
	}
	c := m.subject[at]
	switch item[0] {
	case '.':
		return true
	case '%':
		return matchesEscape(c, item[1])
	case '[':
		m.s.Spend(len(item) / scannedPerStep)
		return matchesSet(c, item[1:len(item)-1])
	}
	return c == item[0]
}

// longest matches as many repetitions of an item as the rest of the pattern allows, and at least minimum.
func (m *matcher) longest(at int, item string, minimum, p int) int {
	last := at
	if item == "." {
		last = len(m.subject)
	} else {
		for m.matchesItem(last, item) {
			last++
		}
		m.s.Spend((last - at) / 2)
	}
	for ; last >= at+minimum; last-- {
		if end := m.try(last, p); end != noMatch {
			return end
		}
	}
	return noMatch
}

// shortest matches as few repetitions of an item as the rest of the pattern allows.
func (m *matcher) shortest(at int, item string, p int) int {
	for ; ; at++ {
		if end := m.try(at, p); end != noMatch || !m.matchesItem(at, item) {
			return end
		}
	}
}

func (m *matcher) openCapture(at, p int, length int32) int {
	if m.count == maxCaptures {
		m.s.Errorf("too many captures")
	}
	m.captures[m.count] = capture{int32(at), length}
	m.count++
	end := m.try(at, p)
	if end == noMatch {
		m.count--
	}
	return end
}

func (m *matcher) closeCapture(at, p int) int {
	for i := m.count - 1; i >= 0; i-- {
		if c := &m.captures[i]; c.length == unfinished {
			c.length = int32(at) - c.start
			end := m.try(at, p)
			if end == noMatch {
				c.length = unfinished
			}
			return end
		}
	}
	m.s.Errorf("invalid pattern capture")
	return noMatch
}

// balanced matches %bxy, whose x is at p.
func (m *matcher) balanced(at, p int) int {
	if p+1 >= len(m.pattern) {
		m.s.Errorf("unbalanced pattern")
	}
	opening, closing := m.pattern[p], m.pattern[p+1]
	if at >= len(m.subject) || m.subject[at] != opening {
		return noMatch
	}
	for depth, i := 1, at+1; i < len(m.subject); i++ {
		m.s.Spend(1)
		switch m.subject[i] {
		case closing:
			if depth--; depth == 0 {
				return i + 1
			}
		case opening:
			depth++
		}
	}
	return noMatch
}

// frontier matches %f[set], whose set is at p. It also returns the offset after the set.
func (m *matcher) frontier(at, p int) (end, next int) {
	if !strings.HasPrefix(m.pattern[p:], "[") {
		m.s.Errorf("missing '[' after '%%f' in pattern")
	}
	item := m.set(m.pattern[p:])
	var before, after byte
	if at > 0 {
		before = m.subject[at-1]
	}
	if at < len(m.subject) {
		after = m.subject[at]
	}
	if set := item[1 : len(item)-1]; matchesSet(before, set) || !matchesSet(after, set) {
		at = noMatch
	}
	return at, p + len(item)
}

// backReference matches the text of the i-th capture again.
func (m *matcher) backReference(at, i int) int {
	if i < 0 || i >= m.count || m.captures[i].length == unfinished {
		m.s.Errorf("invalid capture index")
	}
	c := m.captures[i]
	if c.length == positionOnly {
		return noMatch
	}
	m.s.Spend(int(c.length) / copiedPerStep)
	if !strings.HasPrefix(m.subject[at:], m.subject[c.start:][:c.length]) {
		return noMatch
	}
	return at + int(c.length)
}
