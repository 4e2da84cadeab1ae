package types

import (
	"cmp"

	"shoal/internal/causal"
	"shoal/ring"
)

// stringValue is the string of a key, opened to read or change parts of it. A missing key is an empty string.
type stringValue struct {
	causal.Text
	call    *Call
	exists  bool
	expiry  int64
	inPlace bool // the write will be a patch, not the whole string
}

// openString opens the string that a plain read sees. If the key has another type, it replies WRONGTYPE and ok is
// false.
func (c *Call) openString() (s stringValue, ok bool) {
	v, ok := shownString(c)
	s.call = c
	if v == nil {
		return s, ok
	}
	s.exists, s.expiry = true, v.Expiry
	if s.Text, s.inPlace = largeString(c); !s.inPlace {
		s.Text = causal.TextOf(v.Payload)
	}
	return s, true
}

// largeString returns the key's string if it can be changed in place: it is large, and the only version of the row.
func largeString(c *Call) (_ causal.Text, ok bool) {
	if c.Row.Text == nil && c.Rules.Level < ring.Level3 {
		return causal.Text{}, false
	}
	return c.Row.EditText(cmp.Or(c.Rules.LargeString, causal.LargeString))
}

// size returns the length in bytes.
func (s *stringValue) size() int64 { return int64(s.Len()) }

// read fills b with the bytes from an offset on. Those past the end are zero.
func (s *stringValue) read(b []byte, offset int64) {
	clear(b)
	for at, piece := range s.Pieces(int(offset), min(s.Len(), int(offset)+len(b))) {
		copy(b[at-int(offset):], piece)
	}
}

// write copies b to an offset, padding the string with zeros if it ends before. The caller must close the string.
func (s *stringValue) write(offset int64, b []byte) {
	if s.inPlace {
		s.Text = s.Write(int(offset), b)
		return
	}
	value := s.call.draft.edit(s.Slice(0, s.Len()), int(offset), int(offset)+len(b))
	causal.CopyBytes(value[offset:], b)
	s.Text = causal.TextOf(value)
}

// close writes the string to the key, and keeps the key's TTL.
func (s *stringValue) close() {
	c := s.call
	if !s.inPlace {
		c.put(s.Slice(0, s.Len()), s.expiry)
		return
	}
	c.put(nil, s.expiry)
	c.After.SetText(s.Text, c.Row)
}

// renewLargeString is Call.renew for the result of largeString.
func renewLargeString(c *Call, text causal.Text, expiry int64) {
	old := c.Row.Versions[0]
	old.Payload = old.CountsPrefix()
	c.After = c.Rules.Arena.Overwrite(c.Row, copyOf(c, &old, expiry))
	c.After.SetText(text, c.Row)
}
