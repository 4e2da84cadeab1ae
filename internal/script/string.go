package script

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

var stringFunctions = map[string]function{
	"byte": stringByte, "char": stringChar, "dump": stringDump, "find": stringFind, "format": stringFormat,
	"gfind":  stringGmatch,
	"gmatch": stringGmatch, "gsub": stringGsub, "len": stringLen, "lower": stringLower, "match": stringMatch,
	"rep":     stringRep,
	"reverse": stringReverse, "sub": stringSub, "upper": stringUpper,
}

// from makes a place in a string of an index that may count from the end.
func from(i, length int) int {
	if i < 0 {
		i += length + 1
	}
	return max(i, 0)
}

func stringSub(a args) int {
	s := a.str(1)
	i, j := from(a.int(2), len(s)), from(a.optInt(3, -1), len(s))
	i, j = max(i, 1), min(j, len(s))
	if i > j {
		return a.pushString("")
	}
	return a.pushString(s[i-1 : j])
}

func stringByte(a args) int {
	s := a.str(1)
	first := from(a.optInt(2, 1), len(s))
	i, j := max(first, 1), min(from(a.optInt(3, first), len(s)), len(s))
	if i > j {
		return 0
	}
	if j-i >= maxResults {
		a.fail("string slice too long")
	}
	a.spend(j - i)
	for k := i; k <= j; k++ {
		a.push(float64(s[k-1]))
	}
	return j - i + 1
}

func stringChar(a args) int {
	b := make([]byte, a.GetTop())
	for i := range b {
		c := a.int(i + 1)
		if c != int(byte(c)) {
			a.bad(i+1, "invalid value")
		}
		b[i] = byte(c)
	}
	a.take(len(b))
	return a.pushString(string(b))
}

// stringDump answers what no loadstring takes, as it is in Redis.
func stringDump(a args) int {
	a.fn(1)
	return a.pushString(binaryMark)
}

func stringLen(a args) int { return a.push(float64(len(a.str(1)))) }

// mapped answers a string of the same length.
func mapped(a args, f func(byte) byte) int {
	s := a.str(1)
	a.take(len(s))
	a.spend(len(s) >> 3)
	b := make([]byte, len(s))
	for i := range b {
		b[i] = f(s[i])
	}
	return a.pushString(string(b))
}

func stringLower(a args) int {
	return mapped(a, func(c byte) byte {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		return c
	})
}

func stringUpper(a args) int {
	return mapped(a, func(c byte) byte {
		if 'a' <= c && c <= 'z' {
			c -= 'a' - 'A'
		}
		return c
	})
}

func stringReverse(a args) int {
	s := a.str(1)
	a.take(len(s))
	a.spend(len(s) >> 3)
	b := make([]byte, len(s))
	for i := range b {
		b[i] = s[len(s)-1-i]
	}
	return a.pushString(string(b))
}

func stringRep(a args) int {
	s, n := a.str(1), a.int(2)
	if n <= 0 || s == "" {
		return a.pushString("")
	}
	if n > int(a.m.meter.bytes)/len(s) {
		a.take(int(a.m.meter.bytes) + 1)
	}
	a.take(n * len(s))
	each := max(1, copyPiece/len(s))
	if n <= each {
		return a.pushString(strings.Repeat(s, n))
	}
	piece := strings.Repeat(s, each)
	return a.pushString(join(append(slices.Repeat([]string{piece}, n/each), piece[:n%each*len(s)]), n*len(s)))
}

func stringFind(a args) int  { return find(a, true) }
func stringMatch(a args) int { return find(a, false) }

const special = "^$*+?.([%-"

func find(a args, places bool) int {
	s, p := a.str(1), a.str(2)
	start := a.optInt(3, 1)
	if start < 0 {
		start += len(s) + 1
	}
	start = min(max(start-1, 0), len(s))
	if places && (lua.LVAsBool(a.Get(4)) || !strings.ContainsAny(p, special)) {
		a.spend((len(s) - start) >> 4)
		at := strings.Index(s[start:], p)
		if at < 0 {
			a.Push(lua.LNil)
			return 1
		}
		a.push(float64(start + at + 1))
		a.push(float64(start + at + len(p)))
		return 2
	}
	m := matcher{a: a, s: s, p: p}
	for from, end := range m.all(start) {
		if !places {
			return m.pushCaptures(from, end, true)
		}
		a.push(float64(from + 1))
		a.push(float64(end))
		return 2 + m.pushCaptures(from, end, false)
	}
	a.Push(lua.LNil)
	return 1
}

// all goes over the matches from a place on: where each begins, and ends.
func (m *matcher) all(start int) func(yield func(from, end int) bool) {
	return func(yield func(from, end int) bool) {
		anchored := strings.HasPrefix(m.p, "^")
		if anchored {
			m.p = m.p[1:]
		}
		for si := start; si <= len(m.s); {
			m.reset()
			end := m.match(si, 0)
			if end >= 0 && !yield(si, end) || anchored {
				return
			}
			si = max(end, si+1)
		}
	}
}

// pushCaptures pushes what was captured; the whole match when nothing was and whole is set.
func (m *matcher) pushCaptures(from, end int, whole bool) int {
	if m.level == 0 && whole {
		m.a.take(sizeSlot)
		return m.a.pushString(m.s[from:end])
	}
	for i := range m.level {
		m.a.Push(m.captured(i, from, end))
	}
	return m.level
}

func (m *matcher) captured(i, from, end int) lua.LValue {
	if i >= m.level {
		if i > 0 {
			m.a.fail("invalid capture index")
		}
		return lua.LString(m.s[from:end])
	}
	switch c := m.capture[i]; c.size {
	case sizeOpen:
		m.a.fail("unfinished capture")
		return lua.LNil
	case sizePosition:
		return lua.LNumber(c.at + 1)
	default:
		m.a.take(sizeSlot)
		return lua.LString(m.s[c.at : c.at+c.size])
	}
}

func stringGmatch(a args) int {
	s, p, at := a.str(1), a.str(2), 0
	a.take(sizeFunction)
	a.Push(a.m.function("gmatch", func(a args) int {
		m := matcher{a: a, s: s, p: p}
		for ; at <= len(s); at++ {
			m.reset()
			if end := m.match(at, 0); end >= 0 {
				begin := at
				if at = end; end == begin {
					at++
				}
				return m.pushCaptures(begin, end, true)
			}
		}
		a.Push(lua.LNil)
		return 1
	}))
	return 1
}

func stringGsub(a args) int {
	s, p := a.str(1), a.str(2)
	by := a.Get(3)
	if n, ok := by.(lua.LNumber); ok {
		by = lua.LString(formatNumber(float64(n), 14))
	}
	switch by.(type) {
	case lua.LString, *lua.LTable, *lua.LFunction:
	default:
		a.bad(3, "string/function/table expected")
	}
	limit, count, done := a.optInt(4, len(s)+1), 0, 0
	var b strings.Builder
	add := func(text string) {
		a.take(len(text))
		b.WriteString(text)
	}
	m := matcher{a: a, s: s, p: p}
	if limit > 0 {
		for from, end := range m.all(0) {
			count++
			add(s[done:from])
			add(m.replacement(by, from, end))
			if done = end; count == limit {
				break
			}
		}
	}
	add(s[done:])
	a.pushString(b.String())
	a.push(float64(count))
	return 2
}

func (m *matcher) replacement(by lua.LValue, from, end int) string {
	var v lua.LValue
	switch by := by.(type) {
	case lua.LString:
		return m.expand(string(by), from, end)
	case *lua.LTable:
		v = m.a.GetTable(by, m.captured(0, from, end))
	case *lua.LFunction:
		kept := *m // the function may be this one again
		m.a.Push(by)
		n := m.pushCaptures(from, end, true)
		m.a.Call(n, 1)
		v = m.a.Get(-1)
		m.a.Pop(1)
		*m = kept
	}
	if v == lua.LNil || v == lua.LFalse {
		return m.s[from:end]
	}
	text, ok := toString(v)
	if !ok {
		m.a.fail("invalid replacement value (a %s)", v.Type())
	}
	return text
}

// expand puts captures into a text with %0 to %9.
func (m *matcher) expand(text string, from, end int) string {
	if strings.IndexByte(text, '%') < 0 {
		return text
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '%' {
			b.WriteByte(text[i])
			continue
		}
		i++
		switch {
		case i == len(text):
			b.WriteByte(0)
		case !isDigit(text[i]):
			b.WriteByte(text[i])
		case text[i] == '0':
			m.a.take(end - from)
			b.WriteString(m.s[from:end])
		default:
			s, _ := toString(m.captured(int(text[i]-'1'), from, end))
			m.a.take(len(s))
			b.WriteString(s)
		}
	}
	return b.String()
}
