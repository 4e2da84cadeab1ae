package stdlib

import (
	"strings"

	"shoal/internal/lua"
)

// matcher matches a pattern by backtracking. It counts every step, because the time can grow with any power of the
// subject's length. Its methods take an offset in the subject, and return the end of the match or noMatch.
type matcher struct {
	*pattern
	s       *lua.State
	subject string

	start, end int // of the last match
	depth      int
	captures   [maxCaptures]capture
}

type capture struct{ start, length int32 }

const (
	maxMatchDepth = 5000 // choices that can be undone

	// The lengths of special captures.
	unfinished   = -1
	positionOnly = -2

	noMatch = -1
)

// search looks for the first match at or after an offset.
func (m *matcher) search(at int) bool {
	for ; at <= len(m.subject); at++ {
		if m.first != nil && !m.anchored {
			at = m.span(at, m.first, false)
		}
		if end := m.match(at, m.items); end != noMatch {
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

// span skips the bytes that are members of a set, or those that are not.
func (m *matcher) span(at int, set *byteSet, members bool) int {
	subject, end := m.subject, at
	for end < len(subject) && set.has(subject[end]) == members {
		end++
	}
	m.s.Spend((end - at) / scannedPerStep)
	return end
}

func (m *matcher) isAt(at int, set *byteSet) bool {
	return at < len(m.subject) && set.has(m.subject[at])
}

func (m *matcher) match(at int, items []item) int {
	for i := 0; i < len(items) && at != noMatch; i++ {
		m.s.Spend(1)
		switch it := &items[i]; it.kind {
		case itemOne:
			if !m.isAt(at, it.set) {
				return noMatch
			}
			at++
		case itemOptional:
			if m.isAt(at, it.set) {
				return m.longest(at, at+1, items[i:])
			}
		case itemAny:
			return m.longest(at, m.span(at, it.set, true), items[i:])
		case itemSome:
			return m.longest(at+1, m.span(at, it.set, true), items[i:])
		case itemLazy:
			return m.shortest(at, items[i:])
		case itemFrontier:
			at = m.frontier(at, it.set)
		case itemBalanced:
			at = m.balanced(at, it.opening, it.closing)
		case itemOpen:
			m.captures[it.capture] = capture{int32(at), unfinished}
		case itemPosition:
			m.captures[it.capture] = capture{int32(at), positionOnly}
		case itemClose:
			c := &m.captures[it.capture]
			c.length = int32(at) - c.start
		case itemRepeat:
			at = m.repeat(at, m.captures[it.capture])
		case itemEnd:
			if at < len(m.subject) {
				return noMatch
			}
		case itemInvalid:
			m.s.Errorf("%s", m.problem)
		}
	}
	return at
}

// matchRest matches what follows the first item, as a choice that may be undone.
func (m *matcher) matchRest(at int, items []item) int {
	if len(items) == 1 {
		return at
	}
	m.depth++
	if m.depth > maxMatchDepth {
		m.s.Errorf("pattern too complex")
	}
	end := m.match(at, items[1:])
	m.depth--
	return end
}

// longest lets the first item end as late as the others allow, between two offsets.
func (m *matcher) longest(earliest, latest int, items []item) int {
	for at, next := latest, items[0].next; at >= earliest; at-- {
		if next == nil || m.isAt(at, next) {
			if end := m.matchRest(at, items); end != noMatch {
				return end
			}
		}
	}
	return noMatch
}

// shortest repeats the first item as few times as the others allow.
func (m *matcher) shortest(at int, items []item) int {
	for it := &items[0]; ; at++ {
		m.s.Spend(1)
		if it.next == nil || m.isAt(at, it.next) {
			if end := m.matchRest(at, items); end != noMatch {
				return end
			}
		}
		if !m.isAt(at, it.set) {
			return noMatch
		}
	}
}

func (m *matcher) balanced(at int, opening, closing byte) int {
	if at >= len(m.subject) || m.subject[at] != opening {
		return noMatch
	}
	for depth, i := 1, at+1; i < len(m.subject); i++ {
		m.s.Spend(1)
		switch m.subject[i] {
		case closing:
			depth--
			if depth == 0 {
				return i + 1
			}
		case opening:
			depth++
		}
	}
	return noMatch
}

// frontier matches where a byte outside a set is followed by one inside. Zero bytes surround the subject.
func (m *matcher) frontier(at int, set *byteSet) int {
	var before, after byte
	if at > 0 {
		before = m.subject[at-1]
	}
	if at < len(m.subject) {
		after = m.subject[at]
	}
	if set.has(before) || !set.has(after) {
		return noMatch
	}
	return at
}

// repeat matches the text of a capture again.
func (m *matcher) repeat(at int, c capture) int {
	if c.length == positionOnly {
		return noMatch
	}
	m.s.Spend(int(c.length) / copiedPerStep)
	if !strings.HasPrefix(m.subject[at:], m.subject[c.start:][:c.length]) {
		return noMatch
	}
	return at + int(c.length)
}
