package resp

import (
	"bytes"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/script"
	"shoal/internal/types"
)

// Scripts holds a node's script cache and idle interpreters, which the RESP server and the coordinator share. A SHA1
// that is not in the cache is looked up on the other nodes (see ScriptPeers).
type Scripts struct {
	mu       sync.Mutex
	cache    *script.Cache
	machines []*script.Machine
	running  map[*runningScript]bool // long-running scripts
	turns    chan struct{}           // semaphore; see turn

	busy atomic.Pointer[runningScript] // the script for which clients are answered BUSY; nil: none

	sourcesUntil atomic.Pointer[time.Time] // see sourcePeriod; nil: scripts are sent by SHA1
}

// Memory limits of the script cache, in bytes. A client that calls an evicted script gets NOSCRIPT and sends it again.
const (
	sentScriptBytes   = 16 << 20 // scripts that arrived with EVAL
	loadedScriptBytes = 64 << 20 // scripts that arrived with SCRIPT LOAD, or were fetched from a peer for EVALSHA
)

const freeMachines = 4

// NewScripts returns an empty script cache.
func NewScripts() *Scripts {
	return &Scripts{
		cache:   script.NewCache(sentScriptBytes, loadedScriptBytes),
		running: map[*runningScript]bool{},
		turns:   make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
}

// turn waits until another long-running script may start, and returns the function to call when it ends. Such scripts
// get half of the CPUs, because each one delays a runnable goroutine by up to 10 ms.
func (s *Scripts) turn(stop <-chan struct{}) (over func()) {
	select {
	case s.turns <- struct{}{}:
		return func() { <-s.turns }
	case <-stop:
		return func() {}
	}
}

// Compile returns the program of a text that arrived with EVAL, and caches it. It does not retain text.
func (s *Scripts) Compile(text []byte) (*script.Program, error) {
	if p := s.withText(text); p != nil {
		return p, nil
	}
	p, err := script.Compile(bytes.Clone(text)) // without the lock: it may take milliseconds
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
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
	s.cache.Pin(p)
	return p, nil
}

func (s *Scripts) withText(text []byte) *script.Program {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cache.WithText(text)
}

// Named returns the cached program with a SHA1 in upper or lower case, or nil.
func (s *Scripts) Named(sha []byte) *script.Program {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.cache.WithSHA(sha); p != nil {
		return p
	}
	return s.cache.WithSHA(bytes.ToLower(sha))
}

func (s *Scripts) count() (cached int, evicted int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cache.Len(), s.cache.Evicted
}

// Forget empties the cache.
func (s *Scripts) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cache.Clear()
}

// machine lends an interpreter.
func (s *Scripts) machine(host script.Host) (m *script.Machine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.machines); n > 0 {
		m, s.machines = s.machines[n-1], s.machines[:n-1]
	} else {
		m = script.NewMachine()
	}
	m.Host = host
	return m
}

func (s *Scripts) giveBack(m *script.Machine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.machines) < freeMachines {
		s.machines = append(s.machines, m)
	}
}

// ScriptPeers gives access to the scripts and libraries of the other nodes. Its methods may block.
type ScriptPeers interface {
	Script(sha string) []byte // its source, or nil if no reachable node has it
	LearnScript(text []byte)  // caches the script on all other nodes
	ForgetScripts()           // flushes the cache of all other nodes

	Libraries() [][]byte // what each of the others has, for Libraries.Merge

}

type noPeers struct{}

func (noPeers) Script(string) []byte { return nil }
func (noPeers) LearnScript([]byte)   {}
func (noPeers) ForgetScripts()       {}
func (noPeers) Libraries() [][]byte  { return nil }

// findProgram returns the script that the first argument of EVAL or EVALSHA names, and whether it is new here.
func findProgram(s *Server, c *Conn, cmd *types.Command, arg []byte) (p *script.Program, compiled bool, err error) {
	known := s.opts.Scripts
	if cmd.Name != "eval" && cmd.Name != "eval_ro" {
		p, err = findScript(s, c, arg)
		return p, false, err
	}
	if p = known.withText(arg); p != nil {
		return p, false, nil
	}
	p, err = known.Compile(arg)
	return p, true, err
}

var errNoScript error = script.Refusal(types.ErrNoScript)

func findScript(s *Server, c *Conn, sha []byte) (*script.Program, error) {
	known := s.opts.Scripts
	p := known.Named(sha)
	if p != nil || len(sha) != 40 {
		if p == nil {
			return nil, errNoScript
		}
		return p, nil
	}
	var text []byte
	c.outsideLoop(func() { text = s.opts.ScriptPeers.Script(string(bytes.ToLower(sha))) })
	if text == nil {
		return nil, errNoScript
	}
	return known.Load(text)
}
