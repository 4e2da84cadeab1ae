package types

// bitOp is BITOP operation target key [key ...]. Shorter strings are padded with zeros to the length of the longest.
func bitOp(s *Space, args [][]byte) Reply {
	does := bitOps(args[0])
	switch {
	case does == nil:
		return Reply{Form: Error, Err: errSyntax}
	case Is(args[0], "not") && len(args) != 3:
		return Reply{Form: Error, Err: "ERR BITOP NOT must be called with a single source key."}
	case !s.Has(args[1:]...):
		return Reply{Form: Error, Err: s.lack()}
	}
	var out []byte
	for i, key := range args[2:] {
		var text []byte
		r := s.On(key, func(c *Call) {
			if v, ok := c.text(); ok {
				text = payload(v)
			}
		})
		if r.Form == Error {
			return r
		}
		// Each operand is combined at once, because reading it may have made a copy.
		out = append(out, make([]byte, max(0, len(text)-len(out)))...)
		if i == 0 {
			copy(out, text)
		} else {
			does(out, text)
		}
	}
	if Is(args[0], "not") {
		does(out, out)
	}
	size := len(out)
	return s.On(args[1], func(c *Call) {
		c.int(int64(size))
		if size > 0 {
			c.put(out[:size:size], 0)
			c.event(StringEvents, "set")
		} else if c.shown() != nil {
			c.remove()
			c.event(GenericEvents, "del")
		}
	})
}

// bitOps maps each operation to a function that combines bytes with an operand, which may be shorter.
func bitOps(word []byte) func(b, other []byte) {
	switch {
	case Is(word, "and"):
		return func(b, other []byte) {
			for i := range other {
				b[i] &= other[i]
			}
			clear(b[len(other):])
		}
	case Is(word, "or"):
		return func(b, other []byte) {
			for i := range other {
				b[i] |= other[i]
			}
		}
	case Is(word, "xor"):
		return func(b, other []byte) {
			for i := range other {
				b[i] ^= other[i]
			}
		}
	case Is(word, "not"):
		return func(b, _ []byte) {
			for i := range b {
				b[i] = ^b[i]
			}
		}
	}
	return nil
}
