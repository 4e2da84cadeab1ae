package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
)

// outgrow copies the disk of a one-node cluster whose database 1 is strong, grows the cluster to three nodes, changes
// the key k in databases 0 and 1 from "old" to "new", and stops the first node.
func (w *world) outgrow(changes ...change) (copied *vfs.MemFS, n1, n2, n3 *machine) {
	n1 = w.machine("n1", changes...).up()
	w.awaitLevel(4, n1)
	if !n1.opts.Standalone {
		w.makeStrong(1, n1)
	}
	set := func(value string) {
		for db := range 2 {
			want(w.t, n1.client(database(db)), "OK", "SET", "k", value)
		}
	}
	set("old")
	n1.stop()
	copied = n1.snapshot()
	n1.up()
	threads := withThreads(n1.opts.Threads)
	n2, n3 = w.machine("n2", joining("n1"), threads).up(), w.machine("n3", joining("n1"), threads).up()
	w.together(30*time.Second, n1, n2, n3)
	w.wantOwnersToVote(n1)
	set("new")
	n1.stop()
	return copied, n1, n2, n3
}

func (w *world) cutOff(m *machine, others ...*machine) {
	for _, other := range others {
		w.net.CutBoth(m.ip, other.ip)
	}
}

func TestARestoredOneNodeCopyRejoinsTheClusterThatHasOutgrownIt(t *testing.T) {
	for _, x := range []struct{ standalone, joins, cutOff bool }{
		{standalone: true}, {joins: true}, {cutOff: true},
	} {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				copied, n1, n2, n3 := w.outgrow(func(o *node.Options) { o.Standalone = x.standalone })
				if x.joins {
					joining("n2", "n3")(&n1.opts)
				}
				if x.cutOff {
					w.cutOff(n1, n2, n3)
				}
				n1.disk, n1.opts.Restored = copied, true
				if err := n1.start(); err != nil {
					t.Fatal(err)
				}
				n1.opts.Restored = false
				if x.cutOff {
					for range 2 { // a restart does not end the doubt
						time.Sleep(5 * time.Second)
						wantError(t, n1.client(database(1)), "CLUSTERDOWN this node was restored", "SET", "k", "lost")
						n1.stop()
						n1.up()
					}
					want(t, n1.client(), "OK", "SET", "merged", "v")
					w.net.HealAll()
				}
				n1.endsWith(node.ErrRolledBack)
				n1.up()
				w.together(time.Minute, n1, n2, n3)
				w.wantOwnersToVote(n2)
				for _, m := range []*machine{n1, n2, n3} {
					for db := range 2 {
						want(t, m.client(database(db)), "new", "GET", "k")
					}
				}
				if x.cutOff {
					want(t, n2.client(), "v", "GET", "merged")
				}
			})
		})
	}
}

// The operator recovers the copy against the advice, in more steps than the cluster has taken.
func TestARecoveredOneNodeCopyYieldsToTheClusterThatHasOutgrownIt(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		copied, n1, n2, n3 := w.outgrow(standalone, oneThread)
		w.cutOff(n1, n2, n3)
		n1.disk, n1.opts.Restored = copied, true
		c := n1.up().client(database(1))
		want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		want(t, c, "old", "GETSET", "k", "alone")
		if own, theirs := n1.status().Epoch, n2.status().Epoch; own <= theirs {
			t.Fatalf("the copy is at epoch %d, and the cluster at %d", own, theirs)
		}
		w.net.HealAll()
		time.Sleep(10 * time.Second)
		c = n1.client(database(1)) // the node has closed its clients' connections
		wantError(t, c, "CLUSTERDOWN this node was restored from a copy and has continued alone", "GET", "k")
		for _, m := range []*machine{n2, n3} {
			want(t, m.client(database(1)), "new", "GET", "k")
			select {
			case err := <-m.life.node.Failed():
				t.Errorf("%s ends with: %v", m.name, err)
			default:
			}
		}
	})
}

func TestARestoredOneNodeClusterServesOnceTheOperatorConfirmsIt(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", standalone).up()
		want(t, n1.client(), "OK", "SET", "k", "v")
		n1.restoreFrom(n1.snapshot())
		c := n1.client()
		if st := do(t, c, "STRONG", "STATUS").(string); !strings.Contains(st, "if none has, run shoal strong recover") {
			t.Error(st)
		}
		want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		want(t, c, "v", "GET", "k")
		n2 := w.machine("n2", joining("n1")).up()
		w.together(30*time.Second, n1, n2)
		want(t, c, "OK", "RING", "LEAVE", "n2")
		n2.awaitExit()
		n1.stop()
		n1.up()
		if err := n2.start(); err == nil { // a member that has left is no sign of another cluster
			n2.awaitExit()
		}
		want(t, n1.client(), "v", "GET", "k")
	})
}

func TestAnIsolatedCopyServesItsStrongDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		want(t, all[0].client(), 1, "INCR", "n")
		time.Sleep(time.Second)
		original := all[1]
		for i, restored := range []bool{false, true} { // the second is a copy of the first
			clone := original.cloneTo(fmt.Sprint("n", 8+i))
			clone.opts.Isolated, clone.opts.Restored = true, restored
			clone.up().awaitReadyz(10 * time.Second)
			want(t, clone.client(), 2+i, "INCR", "n")
			original = clone
		}
		want(t, all[0].client(), "1", "GET", "n")
	})
}

func TestACutOffNodeNeitherAdvisesNorPerformsARecovery(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		alone, others := w.threeWithAStrongDatabase()
		w.cutOff(alone, others...)
		time.Sleep(5 * time.Second)
		c := alone.client()
		for _, command := range []string{"STRONG", "RING"} {
			st := do(t, c, command, "STATUS").(string)
			if !strings.Contains(st, "or serving it behind a network partition") || strings.Contains(st, "recover") {
				t.Error(st)
			}
		}
		for _, option := range []string{"JSON", "YES"} {
			wantError(t, c, "ERR no answer from", "STRONG", "RECOVER", "ALL", option)
		}
		want(t, others[0].client(database(1)), "OK", "SET", "k", "v")
		w.net.HealAll()
		w.wantOwnersToVote(alone)
		want(t, alone.client(database(1)), "v", "GET", "k")
	})
}
