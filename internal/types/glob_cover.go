package types

// CoversPattern reports whether every name that matches the glob pattern inner also matches outer. It compares them
// element by element, so it may say no for unusual ways to write the same pattern, such as "?*" and "*?".
func CoversPattern(outer, inner []byte) bool {
	o, i := 0, 0
	star, mark := -1, 0 // as in glob
	for i < len(inner) {
		switch {
		case o < len(outer) && outer[o] == '*':
			star, mark = o, i
			o++
		case o < len(outer) && coversElement(outer[o:], inner[i:]):
			o, i = o+elementWidth(outer[o:]), i+elementWidth(inner[i:])
		case star < 0:
			return false
		default:
			mark += elementWidth(inner[mark:])
			o, i = star+1, mark
		}
	}
	return Match(outer[o:], nil)
}

// coversElement reports whether the first element of inner stands for one byte, which that of outer always matches.
func coversElement(outer, inner []byte) bool {
	if inner[0] == '*' {
		return false
	}
	for ch := range 256 {
		if _, ok := globByte(inner, byte(ch), same); !ok {
			continue
		}
		if _, ok := globByte(outer, byte(ch), same); !ok {
			return false
		}
	}
	return true
}

func elementWidth(pattern []byte) int {
	width, _ := globByte(pattern, 0, same)
	return width
}
