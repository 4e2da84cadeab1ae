package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/node"
	. "shoal/test/cluster"
)

// undisturbed checks that a cluster never lost a connection, and tells clients no address but its own.
func undisturbed(w *World, stranger *Machine, members ...*Machine) {
	w.T.Helper()
	for _, m := range members {
		if strings.Contains(w.Logs.String(), m.Name+` level=INFO msg="peer down"`) {
			w.T.Errorf("%s lost a connection", m.Name)
		}
		if slots := fmt.Sprint(Do(w.T, m.Client(), "CLUSTER", "SLOTS")); strings.Contains(slots, stranger.IP) {
			w.T.Errorf("%s sends clients to the copy", m.Name)
		}
	}
}

func TestCopyDoesNotStartWhileOriginalRuns(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		clone := n2.CloneTo("n9")
		clone.Refused("another process is running as this node", PeerAddr("n2"), "--isolated")
		undisturbed(w, clone, n1, n2, n3)
	})
}

// Each member is copied once, since the lower node ID dials the higher.
func TestPeersRejectCopyThatCannotReachOriginal(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for i, original := range []*Machine{n1, n2, n3} {
			clone := original.CloneTo(fmt.Sprint("n", 7+i))
			w.Net.CutBoth(clone.IP, original.IP)
			clone.Up()
			time.Sleep(time.Second)
			_ = clone.Client().Set(Background, "rehearsal", "x", 0).Err()
			undisturbed(w, clone, n1, n2, n3)
			clone.EndsWith(node.ErrDuplicate)
			undisturbed(w, clone, n1, n2, n3)
			Want(t, n1.Client(), nil, "GET", "rehearsal")
		}
	})
}

func TestANodeMovesAfterItsMachineVanishes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.Net.Isolate(n2.IP) // its peers still hold their connections with it
		moved := n2.CloneTo("n9").Up()
		w.Together(5*time.Second, n1, n3, moved)
		time.Sleep(10 * time.Second)
		w.Net.HealAll()
		n2.EndsWith(node.ErrDuplicate)
		w.Together(time.Second, n1, n3, moved)
	})
}

func TestAnIsolatedCopyIsAClusterOfItsOwn(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n1.FillKeys(100)
		time.Sleep(time.Second)
		clone := n2.CloneTo("n9")
		Do(t, n1.Client(), "FLUSHALL")
		clone.Opts.Isolated = true
		for range 2 { // the second start finds the copy isolated already
			clone.Up().AwaitReadyz(5 * time.Second)
			Want(t, clone.Client(), "7", "GET", "k7")
			Want(t, clone.Client(), "OK", "SET", "rehearsal", "x")
			Want(t, clone.Client(), 101, "DBSIZE")
			time.Sleep(10 * time.Second)
			undisturbed(w, clone, n1, n2, n3)
			Want(t, n1.Client(), 0, "DBSIZE")
			clone.Stop()
		}
	})
}

func TestAMembersOwnDirectoryIsNotIsolatedByMistake(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n2.Stop()
		n2.Opts.Isolated = true
		n2.Refused("for good", "--restored")
		n2.Opts.Isolated = false
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
	})
}

// n1 and n2 acknowledge a write, then n2 goes back in time and n1 fails. n2 and n3 form a quorum without the write, and
// must not answer from it.
func TestPeersDetectADirectoryThatWentBackInTime(t *testing.T) {
	for name, snapshot := range map[string]func(*Machine) *vfs.MemFS{
		"snapshot of a running node": (*Machine).Snapshot,
		"copy of a stopped node": func(m *Machine) *vfs.MemFS {
			m.Stop()
			defer m.Up()
			return m.Snapshot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(Strict, Durability(engine.Always))
				Want(t, n1.Client(), "OK", "SET", "k", "old")
				time.Sleep(time.Second)
				old := snapshot(n2)
				w.Together(5*time.Second, n1, n2, n3)
				Want(t, n1.Client(), "OK", "SET", "other", "v")
				time.Sleep(time.Second)
				n3.Stop()
				Want(t, n1.Client(), "OK", "SET", "k", "new")
				n1.Stop()
				n2.Stop()

				n2.Disk = old
				n3.Up()
				n2.Up().EndsWith(node.ErrRolledBack)
				n2.Up()
				time.Sleep(10 * time.Second)
				for _, m := range []*Machine{n2, n3} {
					if v, err := m.Client().Get(Background, "k").Result(); err == nil {
						t.Fatalf("%s answers %q", m.Name, v)
					}
				}
				n1.Up()
				w.Together(10*time.Second, n1, n2, n3)
				Want(t, n2.Client(), "new", "GET", "k")
			})
		})
	}
}

func TestOrdinaryRestartsAreNoRollback(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for _, end := range []func(){n2.Stop, n2.Kill, func() { n2.CutPower(0) }, n2.Kill} {
			n1.FillKeys(100)
			time.Sleep(400 * time.Millisecond)
			end()
			n2.Up()
			w.Together(5*time.Second, n1, n2, n3)
		}
		if strings.Contains(w.Logs.String(), "went back in time") {
			t.Fatal("a rollback is reported")
		}
	})
}

// The restore that the manual describes: a FLUSHALL is undone only if no node that remembers it is left.
func TestRestoringAllDirectoriesUndoesAFlush(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3}
		n1.FillKeys(100)
		var backups []*vfs.MemFS
		for i, m := range all { // taken one after the other, while clients write
			m.Stop()
			backups = append(backups, m.Snapshot())
			m.Up().AwaitReadyz(10 * time.Second)
			Want(t, m.Client(), "OK", "SET", fmt.Sprint("later", i), i)
			time.Sleep(10 * time.Second)
		}
		Do(t, n1.Client(), "FLUSHALL")
		for _, m := range all {
			m.Stop()
		}
		for i, m := range all {
			m.Disk, m.Opts.Restored = backups[i], true
			m.Up()
		}
		w.Together(time.Minute, all...)
		for _, m := range all {
			Want(t, m.Client(), 102, "DBSIZE")
		}
	})
}

func TestAnIsolatedCopyStaysIsolatedWithoutTheFlag(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		clone := n2.CloneTo("n9")
		clone.Opts.Isolated = true
		clone.Up().AwaitReadyz(5 * time.Second)
		clone.Stop()
		n2.Stop()
		clone.Opts.Isolated, clone.Opts.Join = false, []string{PeerAddr("n1"), PeerAddr("n3")}
		clone.Up()
		select {
		case err := <-clone.Life.Node.Failed():
			t.Fatalf("the empty copy ends with: %v", err)
		case <-time.After(10 * time.Second):
		}
		if members := clone.Status().Members; members != 1 {
			t.Errorf("the copy is in a cluster of %d", members)
		}
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
	})
}

func TestAnIsolatedCopyReportsNoLossOfPartitionsThatItNeverHad(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(func(o *node.Options) { o.N = 2 })
		n1.FillKeys(100)
		time.Sleep(time.Second)
		clone := n1.CloneTo("n9")
		clone.Opts.Isolated = true
		clone.Up().AwaitReadyz(time.Minute)
		time.Sleep(5 * time.Second)
		if st := clone.Status(); st.OwnKeys == 100 || st.PartitionsLost > 0 {
			t.Errorf("the copy has %d of 100 keys, and reports %d lost partitions", st.OwnKeys, st.PartitionsLost)
		}
	})
}
