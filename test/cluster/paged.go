package cluster

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
)

const PagedElements = 3000 // about 20 pages

// Opaque is a value that compression leaves as it is.
func Opaque(i int) string { return string(new(sha256.Sum256(fmt.Append(nil, i)))[:]) }

// AddElements runs a command with the arguments of all elements.
func AddElements(t *testing.T, m *Machine, command, key string, element func(i int) []any) {
	args := []any{command, key}
	for i := range PagedElements {
		args = append(args, element(i)...)
	}
	Do(t, m.Client(), args...)
}

func HashField(i int) []any { return []any{fmt.Sprint("f", i), Opaque(i)} }

// PageOut writes until checkpoints have stored everything before, and restarts the nodes with nothing in memory.
func (w *World) PageOut(machines ...*Machine) {
	c, filler := machines[0].Client(), strings.Repeat("x", 256<<10)
	for range 80 {
		Want(w.T, c, "OK", "SET", "filler", filler)
		time.Sleep(50 * time.Millisecond)
	}
	for _, m := range machines {
		if threads := m.Opts.Threads; threads > 1 { // the filler reaches only one log, and a change checkpoints all
			m.RestartWithThreads(1)
			m.Opts.Threads = threads
		}
		m.Stop()
		m.Up()
		w.Together(10*time.Second, machines...)
	}
	w.InSync(10*time.Second, machines...)
}

func LeastMemory(o *node.Options) { o.MemoryBytes = 8 << 20 }
