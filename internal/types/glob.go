package types

// Match reports whether a key, channel or element matches a Redis glob pattern: * matches any bytes, ? one byte, [abc],
// [^a] and [a-z] one byte of a class, and \ escapes the next byte.
func Match(pattern, name []byte) bool { return glob(pattern, name, same) }

// MatchFold is Match ignoring case, as Redis matches its own names.
func MatchFold(pattern []byte, name string) bool { return glob(pattern, []byte(name), lower) }

// glob matches without recursion, in O(len(pattern)*len(name)) for any input. It applies fold to bytes before it
// compares them.
func glob(pattern, name []byte, fold func(byte) byte) bool {
	p, n := 0, 0
	star, mark := -1, 0 // where to resume if the text after the last * does not match
	for n < len(name) {
		if p < len(pattern) && pattern[p] == '*' {
			star, mark = p, n
			p++
			continue
		}
		if p < len(pattern) {
			if width, ok := globByte(pattern[p:], fold(name[n]), fold); ok {
				p += width
				n++
				continue
			}
		}
		if star < 0 {
			return false
		}
		mark++
		p, n = star+1, mark
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}

// globByte matches one byte against the pattern's next element and returns the element's width.
func globByte(pattern []byte, ch byte, fold func(byte) byte) (width int, ok bool) {
	switch pattern[0] {
	case '?':
		return 1, true
	case '[':
		return globClass(pattern, ch, fold)
	case '\\':
		if len(pattern) > 1 {
			return 2, fold(pattern[1]) == ch
		}
	}
	return 1, fold(pattern[0]) == ch
}

// globClass matches a [class]. An unclosed class extends to the end of the pattern.
func globClass(pattern []byte, ch byte, fold func(byte) byte) (width int, ok bool) {
	i := 1
	negated := i < len(pattern) && pattern[i] == '^'
	if negated {
		i++
	}
	found := false
	for ; i < len(pattern) && pattern[i] != ']'; i++ {
		first := pattern[i]
		last := first
		switch {
		case first == '\\' && i+1 < len(pattern):
			i++
			first, last = pattern[i], pattern[i]
		case i+2 < len(pattern) && pattern[i+1] == '-': // a range may end with ']', as in Redis
			last = pattern[i+2]
			i += 2
		}
		if first > last {
			first, last = last, first
		}
		found = found || fold(first) <= ch && ch <= fold(last)
	}
	return min(i+1, len(pattern)), found != negated
}

func lower(ch byte) byte {
	if 'A' <= ch && ch <= 'Z' {
		return ch + 'a' - 'A'
	}
	return ch
}

func same(ch byte) byte { return ch }
