package stdlib

import (
	"strings"

	"shoal/internal/lua"
)

// searchArguments returns the arguments of string.find and string.match, with the start as an offset.
func searchArguments(s *lua.State) (subject, pattern string, start int) {
	subject, pattern = checkString(s, 1), checkString(s, 2)
	return subject, pattern, max(optionalPosition(s, 3, len(subject), 1)-1, 0)
}

// isPlain reports whether a pattern has no special characters.
func isPlain(pattern string) bool {
	for i := 0; i < len(pattern) && pattern[i] != 0; i++ {
		if classes[pattern[i]]&special != 0 {
			return false
		}
	}
	return true
}

func (l *Libraries) find(s *lua.State) int {
	subject, pattern, start := searchArguments(s)
	s.Spend(len(pattern) / scannedPerStep)
	if s.Get(4).Truthy() || isPlain(pattern) {
		offset := indexPlain(s, subject[start:], pattern)
		if offset < 0 {
			return push(s, lua.Nil)
		}
		s.Push(lua.Int(start + offset + 1))
		s.Push(lua.Int(start + offset + len(pattern)))
		return 2
	}
	m := matcher{s: s, subject: subject, pattern: l.patterns.get(s, pattern)}
	if !m.search(start) {
		return push(s, lua.Nil)
	}
	s.Push(lua.Int(m.start + 1))
	s.Push(lua.Int(m.end))
	if m.captureCount == 0 {
		return 2
	}
	return 2 + m.pushCaptures()
}

// indexPlain is strings.Index, and counts steps only for the part of the subject that it had to examine.
func indexPlain(s *lua.State, subject, text string) int {
	offset := strings.Index(subject, text)
	if offset >= 0 {
		subject = subject[:offset]
	}
	s.Spend(len(subject) / (4 * scannedPerStep))
	return offset
}

func (l *Libraries) match(s *lua.State) int {
	subject, pattern, start := searchArguments(s)
	m := matcher{s: s, subject: subject, pattern: l.patterns.get(s, pattern)}
	if !m.search(start) {
		return push(s, lua.Nil)
	}
	return m.pushCaptures()
}

func (l *Libraries) gmatch(s *lua.State) int {
	subject, text, offset := checkString(s, 1), checkString(s, 2), 0
	if strings.HasPrefix(text, "^") { // not an anchor here
		s.Alloc(len(text))
		text = "%" + text
	}
	next := func(s *lua.State) int {
		m := matcher{s: s, subject: subject, pattern: l.patterns.get(s, text)}
		if !m.search(offset) {
			return 0
		}
		offset = m.resumeAt()
		return m.pushCaptures()
	}
	s.Alloc(closureBytes)
	return push(s, lua.NewFunction(next, lua.String(subject), lua.String(text)).Value())
}

func (l *Libraries) gsub(s *lua.State) int {
	subject, pattern, replacement := checkString(s, 1), checkString(s, 2), s.Get(3)
	limit := optionalInt(s, 4, len(subject)+1)
	template, isTemplate := replacement.ToString()
	if !isTemplate && replacement.Table() == nil && replacement.Function() == nil {
		badArgument(s, 3, "string/function/table expected")
	}
	m := matcher{s: s, subject: subject, pattern: l.patterns.get(s, pattern)}
	b := l.newBuffer(s)
	count, copied := 0, 0
	for offset := 0; count < limit && m.search(offset); offset = m.resumeAt() {
		b.write(subject[copied:m.start])
		if isTemplate {
			m.expand(&b, template)
		} else {
			m.substitute(&b, replacement)
		}
		count, copied = count+1, m.end
		if m.anchored {
			break
		}
	}
	b.write(subject[copied:])
	s.Push(l.finish(&b))
	s.Push(lua.Int(count))
	return 2
}

// expand writes a template, in which %0 stands for the match and %1 to %9 for its captures.
func (m *matcher) expand(b *buffer, template string) {
	for {
		m.s.Spend(1)
		literal, rest, found := strings.Cut(template, "%")
		b.write(literal)
		switch {
		case !found:
			return
		case rest == "":
			b.writeByte(0) // Redis reads the terminator of the C string
			return
		case rest[0] == '0':
			b.write(m.matched())
		case isDigit(rest[0]):
			b.writeValue(m.captured(int(rest[0] - '1')))
		default:
			b.writeByte(rest[0])
		}
		template = rest[1:]
	}
}

// substitute writes what a table or a function gives for the match, or the match itself if that is false or nil.
func (m *matcher) substitute(b *buffer, source lua.Value) {
	var v lua.Value
	if source.Table() != nil {
		v = m.s.Index(source, m.capturedValue(0))
	} else {
		m.s.Push(source)
		m.s.Call(m.pushCaptures(), 1)
		v = m.s.Pop()
	}
	if !v.Truthy() {
		b.write(m.matched())
	} else if !b.writeValue(v) {
		m.s.Errorf("invalid replacement value (a %s)", v.Type())
	}
}

// captured returns the i-th capture for immediate use: a string points into the subject. If the pattern has no
// captures, the whole match is the first.
func (m *matcher) captured(i int) lua.Value {
	if i >= m.captureCount {
		if i > 0 {
			m.s.Errorf("invalid capture index")
		}
		return lua.String(m.matched())
	}
	c := m.captures[i]
	switch c.length {
	case unfinished:
		m.s.Errorf("unfinished capture")
	case positionOnly:
		return lua.Int(int(c.start) + 1)
	}
	return lua.String(m.subject[c.start:][:c.length])
}

// capturedValue returns the i-th capture as a value that the script may keep.
func (m *matcher) capturedValue(i int) lua.Value {
	v := m.captured(i)
	if text, ok := v.AsString(); ok {
		return substring(m.s, text)
	}
	return v
}

func (m *matcher) pushCaptures() int {
	n := max(m.captureCount, 1)
	for i := range n {
		m.s.Push(m.capturedValue(i))
	}
	return n
}
