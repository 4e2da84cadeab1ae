package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// loneKeys is the number of keys that only one node has. Their log entries fill many blocks.
const loneKeys = 2000

func loneKey(i int) string { return "{b}lone" + Opaque(-1-i) }

// G1, G6. One node has writes that the others lack, and loses blocks of both its rows and its replication log. The
// others then need a full sync from it, which its hole prevents. It must take the lost rows from the one that has more,
// and CLUSTER REPAIR must not give up keys that they still have.
func TestACorruptBlockIsRestoredFromOwnersThatAreBehind(t *testing.T) {
	for _, first := range []int{1, 2} {
		t.Run(fmt.Sprint("n", first+1, " stops first"), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(LeastMemory, WriteAlone, OneThread)
				fillBlocks(t, n1.Client())
				w.PageOut(n1, n2, n3)
				c := n1.Client()
				w.All[first].Stop()
				odd := func(i int) bool { return i%2 == 1 }
				for i := 1; i < blockKeys; i += 2 {
					Do(t, c, "DEL", blockKey(i))
				}
				time.Sleep(3 * time.Second)
				w.All[3-first].Stop()
				time.Sleep(3 * time.Second)
				for i := range loneKeys {
					Do(t, c, "SET", loneKey(i), "v")
				}
				for range 80 {
					Do(t, c, "SET", "filler", strings.Repeat("x", 256<<10))
					time.Sleep(50 * time.Millisecond)
				}
				n1.Stop()
				flipEverywhere(n1, loneKey(loneKeys / 2)[12:28])
				flipEverywhere(n1, Opaque(100)[8:24])
				for _, m := range w.All {
					Check(t, m.Start())
				}
				c = n1.Client()
				for range 300 {
					Do(t, c, "CLUSTER", "REPAIR")
					time.Sleep(100 * time.Millisecond)
				}
				awaitLog(w, time.Minute, n1, "restored from an owner that was behind")
				w.InSync(time.Minute, n1, n2, n3)
				n1.Stop()
				time.Sleep(3 * time.Second)
				c = n2.Client()
				kept := 0
				for i := range loneKeys {
					kept += int(Do(t, c, "DEL", loneKey(i)).(int64))
				}
				if kept < loneKeys-200 {
					t.Errorf("only %d of %d keys outside the corrupt blocks have survived", kept, loneKeys)
				}
				wantBlocks(t, c, odd)
			})
		})
	}
}

// flipEverywhere flips a bit in each place where a stopped node's tables have some bytes.
func flipEverywhere(m *Machine, text string) {
	m.W.T.Helper()
	if !flipIn(m, text) {
		m.W.T.Fatalf("%s has no block with %q", m.Name, text)
	}
	for flipIn(m, text) {
	}
}
