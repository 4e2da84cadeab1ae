package types

import (
	"crypto/hmac"
	"crypto/sha256"

	"shoal/internal/causal"
)

// Seal makes and checks the contexts that clients are given. They are opaque to them: the encoding and a tag over
// founding, key and encoding, made with a key that only members have. A forged one could name dots that nobody has
// issued, and would silently delete later writes.
type Seal struct {
	Founding []byte // ring.Map.Founding
	Secret   []byte
}

const tagSize = 16

// seal makes the bytes that a client is given.
func (s *Seal) seal(key []byte, ctx causal.Context) []byte {
	b := ctx.Append(nil)
	return append(b, s.tag(key, b)...)
}

// open checks and decodes a client's bytes. Empty ones have seen nothing.
func (s *Seal) open(key, b []byte) (causal.Context, bool) {
	if len(b) == 0 {
		return causal.Context{}, true
	}
	if len(b) < tagSize {
		return causal.Context{}, false
	}
	body, tag := b[:len(b)-tagSize], b[len(b)-tagSize:]
	if !hmac.Equal(tag, s.tag(key, body)) {
		return causal.Context{}, false
	}
	ctx, err := causal.DecodeContext(body)
	return ctx, err == nil
}

func (s *Seal) tag(key, body []byte) []byte {
	h := hmac.New(sha256.New, s.Secret)
	h.Write(s.Founding)
	h.Write([]byte{byte(len(key) >> 24), byte(len(key) >> 16), byte(len(key) >> 8), byte(len(key))})
	h.Write(key)
	h.Write(body)
	return h.Sum(nil)[:tagSize]
}
