package types

import (
	"crypto/hmac"
	"crypto/sha256"

	"shoal/internal/causal"
)

// ContextSigner creates and verifies the opaque causal contexts that clients receive. A context is its encoding plus an
// HMAC over the cluster's identity, the key and the encoding, made with a secret that only members have. A forged
// context could name dots that were not issued yet, and would silently delete later writes.
type ContextSigner struct {
	OriginID []byte // ring.Map.OriginID
	Secret   []byte
}

const tagSize = 16

// seal encodes and signs a context for a client.
func (s *ContextSigner) seal(key []byte, ctx causal.Context) []byte {
	b := ctx.Append(nil)
	return append(b, s.tag(key, b)...)
}

// open verifies and decodes a client's context. An empty context has seen nothing.
func (s *ContextSigner) open(key, b []byte) (causal.Context, bool) {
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

func (s *ContextSigner) tag(key, body []byte) []byte {
	h := hmac.New(sha256.New, s.Secret)
	h.Write(s.OriginID)
	h.Write([]byte{byte(len(key) >> 24), byte(len(key) >> 16), byte(len(key) >> 8), byte(len(key))})
	h.Write(key)
	h.Write(body)
	return h.Sum(nil)[:tagSize]
}
