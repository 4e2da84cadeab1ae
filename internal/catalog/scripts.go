package catalog

import (
	"bytes"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"shoal/internal/script"
)

// Scripts holds a node's script cache, which the RESP server and the coordinator share, and lists its long-running
// scripts. A SHA1 that is not in the cache is looked up on the other nodes (see Catalog.Script).
type Scripts struct {
	mu      sync.Mutex
	cache   *script.Cache
	running map[*RunningScript]bool

	recent recentScripts
	busy   atomic.Pointer[RunningScript] // see Busy
}

// Memory limits of the script cache, in bytes. A client that calls an evicted script gets NOSCRIPT and sends it again.
const (
	SentScriptBytes   = 16 << 20 // scripts that arrived with EVAL
	loadedScriptBytes = 64 << 20 // scripts that arrived with SCRIPT LOAD, or were fetched from a peer for EVALSHA
)

// NewScripts returns an empty script cache.
func NewScripts() *Scripts {
	return &Scripts{
		cache:   script.NewCache(SentScriptBytes, loadedScriptBytes),
		running: map[*RunningScript]bool{},
		recent:  recentScripts{seed: maphash.MakeSeed()},
	}
}

// Compile returns the program of a text that arrived with EVAL, and caches it. It does not retain text.
func (s *Scripts) Compile(text []byte) (*script.Program, error) {
	if p := s.WithText(text); p != nil {
		return p, nil
	}
	p, err := script.Compile(bytes.Clone(text)) // without the lock: it may take milliseconds
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent.drain(s.cache)
	return s.cache.Add(p), nil
}

// Load is Compile for a script that clients call by its SHA1. EVAL traffic never evicts it.
func (s *Scripts) Load(text []byte) (*script.Program, error) {
	p, err := s.Compile(text)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent.drain(s.cache)
	s.cache.Pin(p)
	return p, nil
}

// WithText returns the cached program with a text, or nil.
func (s *Scripts) WithText(text []byte) *script.Program {
	if p := s.recent.withText(text); p != nil {
		return p
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.recent.add(s.cache.WithText(text), s.cache)
}

// Named returns the cached program with a SHA1 in upper or lower case, or nil.
func (s *Scripts) Named(sha []byte) *script.Program {
	if p := s.recent.withSHA(sha); p != nil {
		return p
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.recent.add(s.cache.WithSHA(bytes.ToLower(sha)), s.cache)
}

// Count returns how many scripts the cache holds, and how many it has evicted.
func (s *Scripts) Count() (cached int, evicted int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cache.Len(), s.cache.Evicted
}

// Forget empties the cache.
func (s *Scripts) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent.drain(s.cache)
	s.cache.Clear()
}
