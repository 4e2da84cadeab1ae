package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	. "shoal/test/cluster"
)

// loneKeys is the number of keys that only one node has. Their log entries fill many blocks.
const loneKeys = 2000

const rescued = "restored from owners that were behind"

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
	stopPagedOut(m)
	flipEverywhere(m, loneKey(loneKeys / 2)[12:28])
}

// stopPagedOut is World.PageOut for a part of a cluster, which it leaves stopped.
func stopPagedOut(machines ...*Machine) {
	t, c := machines[0].W.T, machines[0].Client()
	for range 80 {
		Do(t, c, "SET", "filler", strings.Repeat("x", 256<<10))
		time.Sleep(50 * time.Millisecond)
	}
	for _, m := range machines {
		m.Stop()
		if threads := m.Opts.Threads; threads > 1 {
			m.Opts.Threads = 1
			Check(t, m.Start())
			m.Stop()
			m.Opts.Threads = threads
		}
	}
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

// The owners in a site take their full syncs in turns, so some keep serving while they wait for the rescue.
func TestACorruptBlockIsRestoredFromOwnersInTwoSites(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		n1 := x.All[0]
		fillBlocks(t, n1.Client())
		x.PageOut(x.All...)
		for _, m := range x.All[1:5] {
			m.Stop()
		}
		deleteOddKeys(n1)
		time.Sleep(10 * time.Second) // n6 syncs from the other site
		x.All[5].Stop()
		loseLogEntries(n1)
		flipEverywhere(n1, Opaque(100)[8:24])
		startAll(x.World)
		awaitLog(x.World, time.Minute, n1, rescued)
		time.Sleep(time.Minute) // a replica that waits for its turn counts as in sync
		wantRescuedBlocks(n1, x.All[1])
	}, LeastMemory, WriteAlone)
}

// G1, G6. The only copies of a write are corrupt, but the log still names it, so nobody starts a full sync. The key
// must get its older value, with a report, although its partition keeps taking writes.
func TestAKeyWhoseLastWriteIsCorruptGetsItsOlderValue(t *testing.T) {
	for name, loseSecondCopy := range map[string]func(m *Machine, mark string){
		"the second copy is corrupt": flipEverywhere,
		"the second disk is lost":    func(m *Machine, _ string) { m.Disk = vfs.NewCrashableMem() },
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(LeastMemory)
				Want(t, n1.Client(Database(1)), "OK", "SET", "k", "old")
				time.Sleep(time.Second)
				n3.Stop()
				Want(t, n1.Client(Database(1)), "OK", "SET", "k", Opaque(1))
				stopPagedOut(n1, n2)
				flipEverywhere(n1, Opaque(1)[8:24])
				loseSecondCopy(n2, Opaque(1)[8:24])
				startAll(w)
				c := n3.Client(Database(1))
				for i := range 1500 {
					c.Set(Background, "busy", i, 0) // it fails while the nodes start
					time.Sleep(20 * time.Millisecond)
				}
				if !strings.Contains(w.Logs.String(), `check it" db=1 key=k`) {
					t.Error("no log names the key")
				}
				w.InSync(time.Minute, n1, n2, n3)
				for _, m := range w.All {
					Want(t, m.Client(Database(1)), "old", "GET", "k")
				}
				Want(t, c, 1, "DEL", "k")
				w.Digests(Clients(w.All...), 2, time.Minute) // busy and the filler
			})
		})
	}
}

// Each key's last write is corrupt on the two owners that have it. No owner is the best source for all keys of another.
func TestARescueChoosesASourceForEachKey(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(LeastMemory)
		keys := []string{"{t}a", "{t}m", "{t}z"}
		for _, key := range keys {
			Want(t, n1.Client(), "OK", "SET", key, "old")
		}
		time.Sleep(time.Second)
		stopPagedOut(w.All...)
		for i, key := range keys {
			pair := Without(w.All, w.All[i])
			for _, m := range pair {
				Check(t, m.Start())
			}
			time.Sleep(5 * time.Second)
			Want(t, pair[0].Client(), "OK", "SET", key, Opaque(i)+strings.Repeat(Opaque(-1), 600))
			stopPagedOut(pair...)
			for _, m := range pair {
				flipEverywhere(m, Opaque(i)[8:24])
			}
		}
		startAll(w)
		time.Sleep(time.Second)
		w.InSync(time.Minute, w.All...)
		for _, key := range keys {
			Becomes(w, n1.Client(), "old", "GET", key)
		}
		w.Digests(Clients(w.All...), 4, time.Minute) // with the filler
	})
}

// G1. A key of which no owner has an intact copy is deleted, so that it can be written again, but never silently.
func TestAKeyThatIsCorruptOnAllOwnersIsReported(t *testing.T) {
	for report, elements := range map[string]int{"key=k": PagedElements, "or corrupt too": 1} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three(LeastMemory)
			args := []any{"HSET", "k"}
			for i := range elements {
				args = append(args, HashField(i)...)
			}
			Do(t, n1.Client(), args...)
			w.PageOut(n1, n2, n3)
			for i, m := range w.All {
				m.Stop()
				flipEverywhere(m, Opaque((1 + i) * elements / 4)[8:24])
			}
			startAll(w)
			for _, m := range w.All {
				m.Ready(time.Minute)
				Do(t, m.Client(), "CLUSTER", "REPAIR")
			}
			w.Digests(Clients(w.All...), 1, time.Minute) // the filler
			Becomes(w, n1.Client(), "0", "EXISTS", "k")
			time.Sleep(time.Second)
			if logs := w.Logs.String(); !strings.Contains(logs, "DATA LOSS") || !strings.Contains(logs, report) {
				t.Errorf("the loss of a hash of %d fields is not reported", elements)
			}
			Want(t, n2.Client(), 1, "HSET", "k", "f", "v")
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
