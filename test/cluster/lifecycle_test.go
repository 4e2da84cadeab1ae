package cluster

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// hit kills a node under load, and restarts it.
func (m *machine) hit(after time.Duration) {
	m.w.t.Helper()
	time.Sleep(after)
	m.kill()
	time.Sleep(300 * time.Millisecond)
	m.up()
}

// gone waits until a node has left, and ends it.
func (m *machine) gone(within time.Duration) {
	m.w.t.Helper()
	select {
	case err := <-m.life.node.Failed():
		if err == nil || m.status().OwnKeys != 0 {
			m.w.t.Errorf("%s ends with %v and %d keys", m.name, err, m.status().OwnKeys)
		}
	case <-time.After(within):
		m.w.t.Fatalf("%s has not left: %+v", m.name, m.status())
	}
	m.stop()
}

// Under load, a cluster grows from one node to three and to five, shrinks to four, replaces a lost disk, and shrinks to
// three. Each move has its source or its target killed. No acknowledged write is lost, and with three or more nodes no
// operation fails twice.
func TestClusterLifecycle(t *testing.T) {
	for _, seed := range variants([]uint64{0}, 1, 2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { inBubble(t, func(t *testing.T, w *world) { wholeLife(w, seed) }) })
	}
}

func wholeLife(w *world, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 3))
	soon := func() time.Duration { return time.Duration(100+r.IntN(1500)) * time.Millisecond }
	m := []*machine{w.machine("n1").up()}
	load := startWriters(w.t, 4, m...)
	time.Sleep(time.Second)

	load.tries(1000) // of two copies one is dead for a moment
	for i := 2; i <= 3; i++ {
		m = append(m, w.machine(fmt.Sprint("n", i), joining("n1")).up())
	}
	m[1].hit(soon())
	w.together(60*time.Second, m...)
	load.tries(2)
	load.through(m...)

	for i := 4; i <= 5; i++ {
		m = append(m, w.machine(fmt.Sprint("n", i), joining("n1")).up())
	}
	m[1].hit(soon())
	w.together(60*time.Second, m...)

	load.through(m[1:]...)
	want(w.t, m[1].client(), "OK", "RING", "LEAVE", "n1")
	m[0].hit(soon())
	m[0].gone(time.Minute)
	m = m[1:] // n2 to n5
	w.together(60*time.Second, m...)

	m[2].wipe()
	time.Sleep(2 * time.Second)
	m[2].opts.Join = []string{peerAddr("n2")}
	m[2].up()
	w.together(60*time.Second, m...)

	load.through(m[:3]...)
	want(w.t, m[1].client(), "OK", "RING", "LEAVE", "n5")
	m[0].hit(soon())
	m[3].gone(time.Minute)
	w.together(60*time.Second, m[:3]...)
	load.end(m[:3]...)
}
