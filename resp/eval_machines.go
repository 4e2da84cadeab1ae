package resp

import (
	"runtime"
	"sync"

	"shoal/internal/script"
)

// maxIdleMachines bounds the interpreters that are kept for reuse.
const maxIdleMachines = 4

// machinePool lends interpreters to the scripts that run outside the coordinator's tick.
type machinePool struct {
	turns chan struct{} // semaphore; see turn

	mu   sync.Mutex
	idle []*script.Machine
}

func newMachinePool() *machinePool {
	return &machinePool{turns: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// turn waits until another long-running script may start, and returns the function to call when it ends. Such scripts
// get half of the CPUs, because each one delays a runnable goroutine by up to 10 ms.
func (p *machinePool) turn(stop <-chan struct{}) (over func()) {
	select {
	case p.turns <- struct{}{}:
		return func() { <-p.turns }
	case <-stop:
		return func() {}
	}
}

// get returns an interpreter, which the caller returns with put.
func (p *machinePool) get(host script.Host) (m *script.Machine) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.idle); n > 0 {
		m, p.idle = p.idle[n-1], p.idle[:n-1]
	} else {
		m = script.NewMachine()
	}
	m.Host = host
	return m
}

func (p *machinePool) put(m *script.Machine) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) < maxIdleMachines {
		p.idle = append(p.idle, m)
	}
}
