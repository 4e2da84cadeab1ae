package lua

// shortConcat is the greatest length of a result that is built in a temporary buffer and then copied.
const shortConcat = 256

func isConcatenable(v Value) bool { return v.isString() || v.isNumber() }

// concat joins the registers first to last of the running function from right to left, and overwrites them.
func concat(s *State, first, last int) Value {
	t := s.thread
	base := t.frame().base
	for last > first {
		left, right := t.stack[base+last-1], t.stack[base+last]
		start := last - 1
		var result Value
		if isConcatenable(left) && isConcatenable(right) {
			for start > first && isConcatenable(t.stack[base+start-1]) {
				start--
			}
			result = join(s, t.stack[base+start:base+last+1])
		} else if handler := eitherMetamethod(s, left, right, eventConcat); !handler.IsNil() {
			result = callWith(s, handler, left, right)
		} else if isConcatenable(left) {
			failOperand(s, "concatenate", right, last)
		} else {
			failOperand(s, "concatenate", left, last-1)
		}
		t.stack[base+start], last = result, start
	}
	return t.stack[base+first]
}

// join concatenates strings and numbers.
func join(s *State, parts []Value) Value {
	var buffer [shortConcat]byte
	short := buffer[:0]
	for _, part := range parts {
		if part.isString() && len(short)+len(part.text()) > shortConcat {
			return joinLong(s, parts)
		}
		short = appendPart(short, part)
	}
	s.Alloc(len(short) + sizeValue)
	if len(short) <= bytesPerStep { // likely to be a key
		return String(string(short)).withHash()
	}
	return String(string(short))
}

// joinLong appends in place if the first part is the previous long result, so that building a string with s = s .. x
// takes linear time. That is safe because existing strings end where the new bytes start.
func joinLong(s *State, parts []Value) Value {
	length := 0
	for _, part := range parts {
		if part.isString() {
			length += len(part.text())
		} else {
			var buffer [32]byte
			length += len(appendPart(buffer[:0], part))
		}
	}
	result := s.concatBuffer
	extends := len(result) > 0 && parts[0].isString() && len(parts[0].text()) == len(result) &&
		parts[0].address() == OwnedString(result).address()
	if extends && length <= cap(result) {
		s.Alloc(length - len(result))
		parts = parts[1:]
	} else {
		s.Alloc(length)
		capacity := length
		if extends {
			capacity = min(length+length/4, MaxString)
		}
		result = make([]byte, 0, capacity)
	}
	for _, part := range parts {
		result = appendPart(result, part)
	}
	s.concatBuffer = result
	return OwnedString(result)
}

func appendPart(b []byte, part Value) []byte {
	if part.isNumber() {
		return AppendNumber(b, part.number(), 14)
	}
	return append(b, part.text()...)
}
