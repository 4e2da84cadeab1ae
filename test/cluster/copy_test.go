package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/node"
)

// snapshot is the disk as a block snapshot has it: nothing in it shows that it is a copy.
func (m *machine) snapshot() *vfs.MemFS {
	return m.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng()})
}

// cloneTo makes another machine with a snapshot of this one's disk and its settings.
func (m *machine) cloneTo(host string) *machine {
	clone := m.w.machine(host)
	clone.disk, clone.opts = m.snapshot(), m.opts
	clone.opts.Listen = clientAddr(host)
	return clone
}

// endsWith waits until the node ends for a reason, and stops it.
func (m *machine) endsWith(reason error) {
	m.w.t.Helper()
	select {
	case err := <-m.life.node.Failed():
		if !errors.Is(err, reason) {
			m.w.t.Fatalf("%s ends with: %v", m.name, err)
		}
	case <-time.After(20 * time.Second):
		m.w.t.Fatalf("%s goes on, but should end with: %v", m.name, reason)
	}
	m.stop()
}

// undisturbed checks that a cluster never lost a connection, and tells clients no address but its own.
func (w *world) undisturbed(stranger *machine, members ...*machine) {
	w.t.Helper()
	for _, m := range members {
		if strings.Contains(w.logs.String(), m.name+` level=INFO msg="peer down"`) {
			w.t.Errorf("%s lost a connection", m.name)
		}
		if slots := fmt.Sprint(do(w.t, m.client(), "CLUSTER", "SLOTS")); strings.Contains(slots, stranger.ip) {
			w.t.Errorf("%s sends clients to the copy", m.name)
		}
	}
}

func TestCopyDoesNotStartWhileOriginalRuns(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		clone := n2.cloneTo("n9")
		clone.refused("another process is running as this node", peerAddr("n2"), "--isolated")
		w.undisturbed(clone, n1, n2, n3)
	})
}

// Each member is copied once, since the lower node ID dials the higher.
func TestPeersRejectCopyThatCannotReachOriginal(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		for i, original := range []*machine{n1, n2, n3} {
			clone := original.cloneTo(fmt.Sprint("n", 7+i))
			w.net.CutBoth(clone.ip, original.ip)
			clone.up()
			time.Sleep(time.Second)
			_ = clone.client().Set(background, "rehearsal", "x", 0).Err()
			w.undisturbed(clone, n1, n2, n3)
			clone.endsWith(node.ErrDuplicate)
			w.undisturbed(clone, n1, n2, n3)
			want(t, n1.client(), nil, "GET", "rehearsal")
		}
	})
}

func TestANodeMovesAfterItsMachineVanishes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.net.Isolate(n2.ip) // its peers still hold their connections with it
		moved := n2.cloneTo("n9").up()
		w.together(5*time.Second, n1, n3, moved)
		time.Sleep(10 * time.Second)
		w.net.HealAll()
		n2.endsWith(node.ErrDuplicate)
		w.together(time.Second, n1, n3, moved)
	})
}

func TestAnIsolatedCopyIsAClusterOfItsOwn(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n1.fillKeys(100)
		time.Sleep(time.Second)
		clone := n2.cloneTo("n9")
		do(t, n1.client(), "FLUSHALL")
		clone.opts.Isolated = true
		for range 2 { // the second start finds the copy isolated already
			clone.up().awaitReadyz(5 * time.Second)
			want(t, clone.client(), "7", "GET", "k7")
			want(t, clone.client(), "OK", "SET", "rehearsal", "x")
			want(t, clone.client(), 101, "DBSIZE")
			time.Sleep(10 * time.Second)
			w.undisturbed(clone, n1, n2, n3)
			want(t, n1.client(), 0, "DBSIZE")
			clone.stop()
		}
	})
}

func TestAMembersOwnDirectoryIsNotIsolatedByMistake(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n2.stop()
		n2.opts.Isolated = true
		n2.refused("for good", "--restored")
		n2.opts.Isolated = false
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
	})
}

// n1 and n2 acknowledge a write, then n2 goes back in time and n1 fails. n2 and n3 form a quorum without the write, and
// must not answer from it.
func TestPeersDetectADirectoryThatWentBackInTime(t *testing.T) {
	for name, snapshot := range map[string]func(*machine) *vfs.MemFS{
		"snapshot of a running node": (*machine).snapshot,
		"copy of a stopped node": func(m *machine) *vfs.MemFS {
			m.stop()
			defer m.up()
			return m.snapshot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three(strict, durability(engine.Always))
				want(t, n1.client(), "OK", "SET", "k", "old")
				time.Sleep(time.Second)
				old := snapshot(n2)
				w.together(5*time.Second, n1, n2, n3)
				want(t, n1.client(), "OK", "SET", "other", "v")
				time.Sleep(time.Second)
				n3.stop()
				want(t, n1.client(), "OK", "SET", "k", "new")
				n1.stop()
				n2.stop()

				n2.disk = old
				n3.up()
				n2.up().endsWith(node.ErrRolledBack)
				n2.up()
				time.Sleep(10 * time.Second)
				for _, m := range []*machine{n2, n3} {
					if v, err := m.client().Get(background, "k").Result(); err == nil {
						t.Fatalf("%s answers %q", m.name, v)
					}
				}
				n1.up()
				w.together(10*time.Second, n1, n2, n3)
				want(t, n2.client(), "new", "GET", "k")
			})
		})
	}
}

func TestOrdinaryRestartsAreNoRollback(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		for _, end := range []func(){n2.stop, n2.kill, func() { n2.cutPower(0) }, n2.kill} {
			n1.fillKeys(100)
			time.Sleep(400 * time.Millisecond)
			end()
			n2.up()
			w.together(5*time.Second, n1, n2, n3)
		}
		if strings.Contains(w.logs.String(), "went back in time") {
			t.Fatal("a rollback is reported")
		}
	})
}

// The restore that the manual describes: a FLUSHALL is undone only if no node that remembers it is left.
func TestRestoringAllDirectoriesUndoesAFlush(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := []*machine{n1, n2, n3}
		n1.fillKeys(100)
		var backups []*vfs.MemFS
		for i, m := range all { // taken one after the other, while clients write
			m.stop()
			backups = append(backups, m.snapshot())
			m.up().awaitReadyz(10 * time.Second)
			want(t, m.client(), "OK", "SET", fmt.Sprint("later", i), i)
			time.Sleep(10 * time.Second)
		}
		do(t, n1.client(), "FLUSHALL")
		for _, m := range all {
			m.stop()
		}
		for i, m := range all {
			m.disk, m.opts.Restored = backups[i], true
			m.up()
		}
		w.together(time.Minute, all...)
		for _, m := range all {
			want(t, m.client(), 102, "DBSIZE")
		}
	})
}

func TestAnIsolatedCopyStaysIsolatedWithoutTheFlag(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		clone := n2.cloneTo("n9")
		clone.opts.Isolated = true
		clone.up().awaitReadyz(5 * time.Second)
		clone.stop()
		n2.stop()
		clone.opts.Isolated, clone.opts.Join = false, []string{peerAddr("n1"), peerAddr("n3")}
		clone.up()
		select {
		case err := <-clone.life.node.Failed():
			t.Fatalf("the empty copy ends with: %v", err)
		case <-time.After(10 * time.Second):
		}
		if members := clone.status().Members; members != 1 {
			t.Errorf("the copy is in a cluster of %d", members)
		}
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
	})
}

func TestAnIsolatedCopyReportsNoLossOfPartitionsThatItNeverHad(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(func(o *node.Options) { o.N = 2 })
		n1.fillKeys(100)
		time.Sleep(time.Second)
		clone := n1.cloneTo("n9")
		clone.opts.Isolated = true
		clone.up().awaitReadyz(time.Minute)
		time.Sleep(5 * time.Second)
		if st := clone.status(); st.OwnKeys == 100 || st.PartitionsLost > 0 {
			t.Errorf("the copy has %d of 100 keys, and reports %d lost partitions", st.OwnKeys, st.PartitionsLost)
		}
	})
}
