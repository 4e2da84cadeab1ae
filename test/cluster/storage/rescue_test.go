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

const rescued = "restored from an owner that was behind"

func loneKey(i int) string { return "{b}lone" + Opaque(-1-i) }

func odd(i int) bool { return i%2 == 1 }

// deleteOddKeys deletes half of the keys of fillBlocks.
func deleteOddKeys(m *Machine) {
	c := m.Client()
	for i := 1; i < blockKeys; i += 2 {
		Do(m.W.T, c, "DEL", blockKey(i))
	}
	time.Sleep(3 * time.Second)
}

// loseLogEntries writes to the only node that runs, stops it, and corrupts a block of its replication log. All other
// owners then need a full sync from it.
func loseLogEntries(m *Machine) {
	time.Sleep(3 * time.Second)
	c := m.Client()
	for i := range loneKeys {
		Do(m.W.T, c, "SET", loneKey(i), "v")
	}
	for range 80 {
		Do(m.W.T, c, "SET", "filler", strings.Repeat("x", 256<<10))
		time.Sleep(50 * time.Millisecond)
	}
	if threads := m.Opts.Threads; threads > 1 { // see PageOut
		m.Stop()
		m.Opts.Threads = 1
		Check(m.W.T, m.Start())
		m.Opts.Threads = threads
	}
	m.Stop()
	flipEverywhere(m, loneKey(loneKeys / 2)[12:28])
}

func startAll(w *World) {
	for _, m := range w.All {
		Check(w.T, m.Start())
	}
}

// deleteLoneKeys checks that the keys of loseLogEntries have survived, except those in the corrupt blocks.
func deleteLoneKeys(m *Machine) {
	t, c := m.W.T, m.Client()
	t.Helper()
	kept := 0
	for i := range loneKeys {
		kept += int(Do(t, c, "DEL", loneKey(i)).(int64))
	}
	if kept < loneKeys-200 {
		t.Errorf("only %d of %d keys outside the corrupt blocks have survived", kept, loneKeys)
	}
}

// wantRescuedBlocks waits for a rescue on one node, stops that node, and checks the keys through another.
func wantRescuedBlocks(corrupt, other *Machine) {
	w := corrupt.W
	w.T.Helper()
	awaitLog(w, time.Minute, corrupt, rescued)
	w.InSync(2*time.Minute, w.All...)
	corrupt.Stop()
	time.Sleep(3 * time.Second)
	deleteLoneKeys(other)
	wantBlocks(w.T, other.Client(), odd)
}

// G1, G6. One node has writes that the others lack, and loses blocks of both its rows and its replication log. The
// others then need a full sync from it, which its hole prevents. It must take the lost rows from the one that has more,
// and CLUSTER REPAIR must not give up keys that they still have.
func TestACorruptBlockIsRestoredFromOwnersThatAreBehind(t *testing.T) {
	for _, x := range []struct {
		name    string
		first   int
		threads Change
	}{
		{"n2 stops first", 1, OneThread},
		{"n3 stops first", 2, OneThread},
		{"mixed threads", 1, MixedThreads},
	} {
		t.Run(x.name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(LeastMemory, WriteAlone, x.threads)
				fillBlocks(t, n1.Client())
				w.PageOut(n1, n2, n3)
				w.All[x.first].Stop()
				deleteOddKeys(n1)
				w.All[3-x.first].Stop()
				loseLogEntries(n1)
				flipEverywhere(n1, Opaque(100)[8:24])
				startAll(w)
				c := n1.Client()
				for range 300 {
					Do(t, c, "CLUSTER", "REPAIR")
					time.Sleep(100 * time.Millisecond)
				}
				wantRescuedBlocks(n1, n2)
			})
		})
	}
}

// A rescue stores rows, so it waits while the disk is full. CLUSTER REPAIR must not mistake that for a failure.
func TestARescueWaitsForFreeSpace(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory, WriteAlone)
		fillBlocks(t, n1.Client())
		w.PageOut(n1, n2, n3)
		n2.Stop()
		deleteOddKeys(n1)
		n3.Stop()
		loseLogEntries(n1)
		flipEverywhere(n1, Opaque(100)[8:24])
		n1.Full.Store(true)
		startAll(w)
		c := n1.Client()
		for range 30 {
			Do(t, c, "CLUSTER", "REPAIR")
			time.Sleep(time.Second)
		}
		if !n1.Status().DiskFull {
			t.Fatal("the disk is not full")
		}
		n1.Full.Store(false)
		wantRescuedBlocks(n1, n2)
	})
}

// A rescue replaces the whole of a collection with a corrupt page, by the newest copy that another owner has.
func TestACorruptPageIsRestoredFromOwnersThatAreBehind(t *testing.T) {
	for name, fields := range map[string]int{"paged": PagedElements, "heavy": 2 * PagedElements} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(LeastMemory, WriteAlone)
				for from := 0; from < fields; from += PagedElements {
					AddElements(t, n1, "HSET", "{b}h", func(i int) []any { return HashField(from + i) })
				}
				w.PageOut(n1, n2, n3)
				n2.Stop()
				Want(t, n1.Client(), 1, "HDEL", "{b}h", "f1")
				Want(t, n1.Client(), 0, "HSET", "{b}h", "f2", "new")
				time.Sleep(3 * time.Second)
				n3.Stop()
				loseLogEntries(n1)
				flipEverywhere(n1, Opaque(100)[8:24])
				startAll(w)
				w.Eventually(time.Minute, "n1 rescues the hash", func() string {
					if st := n1.Status().Compare; st.LastResorts == 0 {
						return fmt.Sprintf("%+v", st)
					}
					return ""
				})
				w.InSync(time.Minute, n1, n2, n3)
				deleteLoneKeys(n2)
				w.Digests(Clients(w.All...), 2, time.Minute) // with the filler
				got, err := n2.Client().HGetAll(Background, "{b}h").Result()
				Check(t, err)
				if len(got) != fields-1 || got["f1"] != "" || got["f2"] != "new" || got["f100"] != Opaque(100) {
					t.Errorf("the hash has %d fields, f1 is %q and f2 is %q", len(got), got["f1"], got["f2"])
				}
			})
		})
	}
}

// The owners in a site take their full syncs in turns, so they are never all in one, and no rescue starts. Both sites
// must keep serving, and the manual's remedy must end the full syncs.
func TestEmptyingACorruptOwnerEndsTheFullSyncsOfSites(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		n1, n2 := x.All[0], x.All[1]
		fillBlocks(t, n1.Client())
		x.PageOut(x.All...)
		for _, m := range x.All[1:] {
			m.Stop()
		}
		loseLogEntries(n1)
		flipEverywhere(n1, Opaque(100)[8:24])
		startAll(x.World)
		awaitLog(x.World, time.Minute, n2, "full sync started")
		time.Sleep(10 * time.Second)
		Everywhere(t, Clients(x.All...), Opaque(3000), "GET", blockKey(3000))
		n1.RestartEmpty()
		x.InSync(2*time.Minute, x.All...)
		c := n2.Client()
		for i := range loneKeys { // an unfinished full sync may have copied some
			Do(t, c, "DEL", loneKey(i))
		}
		x.Digests(Clients(x.All...), blockKeys+1, time.Minute) // with the filler
		wantBlocks(t, n1.Client(), none)
	}, LeastMemory, WriteAlone)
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
