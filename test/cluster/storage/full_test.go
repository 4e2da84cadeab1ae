package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// Clients do not notice one full disk of three. Through any node, their writes are applied by the other two and their
// reads return them. When there is space again, the node catches up by itself.
func TestOneFullDiskIsInvisibleToClients(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(SmallLog, Strict)
		all := []*Machine{n1, n2, n3}
		for _, m := range all {
			l := LoadOn(t, n1.Client(), n2.Client(), n3.Client())
			l.CountFrom(time.Now())
			w.FillUp(m)
			value := strings.Repeat("y", 32<<10)
			for i := range 250 { // several times what the log has room for
				key := fmt.Sprint("large", i%50)
				Do(t, all[i%3].Client(), "SET", key, fmt.Sprint(i, value))
				Want(t, m.Client(), fmt.Sprint(i, value), "GET", key)
			}
			Want(t, m.Client(), int64(1), "DEL", "large1")
			Want(t, m.Client(), nil, "GET", "large1")
			l.End()
			Do(t, m.Client(), "FLUSHALL")
			Do(t, m.Client(), "SET", "after", "v")
			for _, c := range Clients(all...) {
				Want(t, c, nil, "GET", "large2")
				Want(t, c, "v", "GET", "after")
			}
			if !m.Status().DiskFull {
				t.Fatal("there is room all of a sudden")
			}
			m.Full.Store(false)
			w.Eventually(10*time.Second, "there is room again", func() string {
				if m.Status().DiskFull {
					return "full"
				}
				return ""
			})
			w.Digests(Clients(n1, n2, n3), 1, 20*time.Second)
		}
	})
}

// Adding a node frees space on a full disk, because the full node deletes the replicas that it has handed over.
func TestFullNodeDeletesReplicasMovedToNewNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(SmallLog)
		load := StartWriters(t, 1, n1, n2)
		time.Sleep(time.Second)
		n3.Full.Store(true)
		time.Sleep(2 * time.Second)
		n4 := w.Machine("n4", Joining("n1")).Up()
		w.Eventually(60*time.Second, "former replicas are deleted", func() string {
			if st := n3.Status(); !st.DiskFull || st.Retired != 0 || st.Replicas != 12 {
				return fmt.Sprintf("full: %v, %d former replicas, %d others", st.DiskFull, st.Retired, st.Replicas)
			}
			return ""
		})
		n3.Full.Store(false)
		w.Together(30*time.Second, n1, n2, n3, n4)
		load.End(n1, n2, n4)
	})
}
