package stdlib

import "shoal/internal/lua"

func (l *Libraries) stringLibrary() *lua.Table {
	t := NewTable(Functions{
		"byte":    stringByte,
		"char":    l.char,
		"dump":    stringDump,
		"find":    l.find,
		"format":  l.format,
		"gmatch":  l.gmatch,
		"gsub":    l.gsub,
		"len":     func(s *lua.State) int { return push(s, lua.Int(len(checkString(s, 1)))) },
		"lower":   func(s *lua.State) int { return switchCase(s, upperCase) },
		"match":   l.match,
		"rep":     stringRep,
		"reverse": stringReverse,
		"sub":     stringSub,
		"upper":   func(s *lua.State) int { return switchCase(s, lowerCase) },
	})
	t.SetString("gfind", t.GetString("gmatch"))
	return t
}

// checkPosition returns an argument as a position from 0 to length+1 in a string. A negative one counts from the end.
func checkPosition(s *lua.State, i, length int) int {
	position := ToInt64(checkNumber(s, i))
	if position < 0 {
		position += int64(length) + 1
	}
	return int(min(max(position, 0), int64(length)+1))
}

func optionalPosition(s *lua.State, i, length, fallback int) int {
	if s.Get(i).IsNil() {
		return fallback
	}
	return checkPosition(s, i, length)
}

// between returns the bytes of a text from one position to another, both included.
func between(text string, first, last int) string {
	first, last = max(first, 1), min(last, len(text))
	if first > last {
		return ""
	}
	return text[first-1 : last]
}

func stringSub(s *lua.State) int {
	text := checkString(s, 1)
	first, last := checkPosition(s, 2, len(text)), optionalPosition(s, 3, len(text), len(text))
	return push(s, substring(s, between(text, first, last)))
}

func stringByte(s *lua.State) int {
	text := checkString(s, 1)
	first := optionalPosition(s, 2, len(text), 1)
	text = between(text, first, optionalPosition(s, 3, len(text), first))
	if len(text)+s.Top() > maxValues {
		s.Errorf("stack overflow (string slice too long)")
	}
	s.Spend(len(text))
	for i := range len(text) {
		s.Push(lua.Int(int(text[i])))
	}
	return len(text)
}

func (l *Libraries) char(s *lua.State) int {
	b := l.newBuffer(s)
	for i := 1; i <= s.Top(); i++ {
		code := checkInt(s, i)
		if code != int(byte(code)) {
			badArgument(s, i, "invalid value")
		}
		b.writeByte(byte(code))
	}
	return push(s, l.finish(&b))
}

// stringDump returns only the signature of a binary chunk. As in Redis, no function loads such a chunk.
func stringDump(s *lua.State) int {
	if checkFunction(s, 1).Function().IsGo() {
		s.Errorf("unable to dump given function")
	}
	return push(s, lua.String("\x1bLuaQ"))
}

// newBytes returns the memory for a string that is computed byte by byte.
func newBytes(s *lua.State, n int) []byte {
	s.Alloc(n)
	s.Spend(n / scannedPerStep)
	return make([]byte, n)
}

// switchCase changes the case of the letters of one class.
func switchCase(s *lua.State, from class) int {
	text := checkString(s, 1)
	b := newBytes(s, len(text))
	for i := range b {
		if b[i] = text[i]; classes[b[i]]&from != 0 {
			b[i] ^= 'a' - 'A'
		}
	}
	return push(s, lua.OwnedString(b))
}

func stringReverse(s *lua.State) int {
	text := checkString(s, 1)
	b := newBytes(s, len(text))
	for i := range b {
		b[i] = text[len(text)-1-i]
	}
	return push(s, lua.OwnedString(b))
}

func stringRep(s *lua.State) int {
	text, count := checkString(s, 1), checkInt(s, 2)
	if count <= 0 || text == "" {
		return push(s, lua.String(""))
	}
	size := count * len(text)
	s.Alloc(size)
	b := buffer{s, make([]byte, 0, size)}
	b.write(text)
	for len(b.b) < size {
		for rest := b.b[:min(len(b.b), size-len(b.b))]; len(rest) > 0; {
			rest = appendPiece(&b, rest)
		}
	}
	return push(s, lua.OwnedString(b.b))
}
