package catalog

import (
	"bytes"
	"hash/maphash"
	"sync/atomic"

	"shoal/internal/script"
)

// recentScripts holds scripts that were used since the cache last changed, so that the threads of a node find them
// without the cache's lock. Two scripts may compete for a place. Only the holder of that lock changes it.
type recentScripts struct {
	seed          maphash.Seed
	byText, bySHA [256]atomic.Pointer[script.Program]
}

func (r *recentScripts) place(key []byte) uint8 { return uint8(maphash.Bytes(r.seed, key)) }

// withText returns the script with this text, or nil.
func (r *recentScripts) withText(text []byte) *script.Program {
	if p := r.byText[r.place(text)].Load(); p != nil && bytes.Equal(p.Text, text) {
		return p
	}
	return nil
}

// withSHA returns the script with this lower-case SHA1, or nil.
func (r *recentScripts) withSHA(sha []byte) *script.Program {
	if p := r.bySHA[r.place(sha)].Load(); p != nil && p.SHA == string(sha) {
		return p
	}
	return nil
}

// add ignores nil. Like drain, it reports the scripts that it removes to the cache as used.
func (r *recentScripts) add(p *script.Program, cache *script.Cache) *script.Program {
	if p != nil {
		cache.Touch(r.byText[r.place(p.Text)].Swap(p))
		cache.Touch(r.bySHA[r.place([]byte(p.SHA))].Swap(p))
	}
	return p
}

// drain removes all scripts. Call it before the cache changes, so that this evicts none that is in use.
func (r *recentScripts) drain(cache *script.Cache) {
	for i := range r.byText {
		for _, place := range []*atomic.Pointer[script.Program]{&r.byText[i], &r.bySHA[i]} {
			if place.Load() != nil {
				cache.Touch(place.Swap(nil))
			}
		}
	}
}
