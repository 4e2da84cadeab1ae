package membership

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// hit kills a node under load, and restarts it.
func hit(m *Machine, after time.Duration) {
	m.W.T.Helper()
	time.Sleep(after)
	m.Kill()
	time.Sleep(300 * time.Millisecond)
	m.Up()
}

// gone waits until a node has left, and ends it.
func gone(m *Machine, within time.Duration) {
	m.W.T.Helper()
	select {
	case err := <-m.Life.Node.Failed():
		if err == nil || m.Status().OwnKeys != 0 {
			m.W.T.Errorf("%s ends with %v and %d keys", m.Name, err, m.Status().OwnKeys)
		}
	case <-time.After(within):
		m.W.T.Fatalf("%s has not left: %+v", m.Name, m.Status())
	}
	m.Stop()
}

// Under load, a cluster grows from one node to three and to five, shrinks to four, replaces a lost disk, and shrinks to
// three. Each move has its source or its target killed. No acknowledged write is lost, and with three or more nodes no
// operation fails twice.
func TestClusterLifecycle(t *testing.T) {
	for _, seed := range Variants([]uint64{0}, 1, 2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { InBubble(t, func(t *testing.T, w *World) { wholeLife(w, seed) }) })
	}
}

func wholeLife(w *World, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 3))
	soon := func() time.Duration { return time.Duration(100+r.IntN(1500)) * time.Millisecond }
	m := []*Machine{w.Machine("n1").Up()}
	load := StartWriters(w.T, 4, m...)
	time.Sleep(time.Second)

	load.Tries(1000) // of two copies one is dead for a moment
	for i := 2; i <= 3; i++ {
		m = append(m, w.Machine(fmt.Sprint("n", i), Joining("n1")).Up())
	}
	hit(m[1], soon())
	w.Together(60*time.Second, m...)
	load.Tries(2)
	load.Through(m...)

	for i := 4; i <= 5; i++ {
		m = append(m, w.Machine(fmt.Sprint("n", i), Joining("n1")).Up())
	}
	hit(m[1], soon())
	w.Together(60*time.Second, m...)

	load.Through(m[1:]...)
	Want(w.T, m[1].Client(), "OK", "RING", "LEAVE", "n1")
	hit(m[0], soon())
	gone(m[0], time.Minute)
	m = m[1:] // n2 to n5
	w.Together(60*time.Second, m...)

	m[2].Wipe()
	time.Sleep(2 * time.Second)
	m[2].Opts.Join = []string{PeerAddr("n2")}
	m[2].Up()
	w.Together(60*time.Second, m...)

	load.Through(m[:3]...)
	Want(w.T, m[1].Client(), "OK", "RING", "LEAVE", "n5")
	hit(m[0], soon())
	gone(m[3], time.Minute)
	w.Together(60*time.Second, m[:3]...)
	load.End(m[:3]...)
}
