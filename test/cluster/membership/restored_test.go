package membership

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// outgrow copies the disk of a one-node cluster whose database 1 is strong, grows the cluster to three nodes, changes
// the key k in databases 0 and 1 from "old" to "new", and stops the first node.
func outgrow(w *World, changes ...Change) (copied *vfs.MemFS, n1, n2, n3 *Machine) {
	n1 = w.Machine("n1", changes...).Up()
	w.AwaitLevel(4, n1)
	if !n1.Opts.Standalone {
		w.MakeStrong(1, n1)
	}
	set := func(value string) {
		for db := range 2 {
			Want(w.T, n1.Client(Database(db)), "OK", "SET", "k", value)
		}
	}
	set("old")
	n1.Stop()
	copied = n1.Snapshot()
	n1.Up()
	threads := WithThreads(n1.Opts.Threads)
	n2, n3 = w.Machine("n2", Joining("n1"), threads).Up(), w.Machine("n3", Joining("n1"), threads).Up()
	w.Together(30*time.Second, n1, n2, n3)
	w.WantOwnersToVote(n1)
	set("new")
	n1.Stop()
	return copied, n1, n2, n3
}

func TestARestoredOneNodeCopyRejoinsTheClusterThatHasOutgrownIt(t *testing.T) {
	for _, x := range []struct{ standalone, joins, cutOff bool }{
		{standalone: true}, {joins: true}, {cutOff: true},
	} {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				copied, n1, n2, n3 := outgrow(w, func(o *node.Options) { o.Standalone = x.standalone })
				if x.joins {
					Joining("n2", "n3")(&n1.Opts)
				}
				if x.cutOff {
					w.CutOff(n1, n2, n3)
				}
				n1.Disk, n1.Opts.Restored = copied, true
				if err := n1.Start(); err != nil {
					t.Fatal(err)
				}
				n1.Opts.Restored = false
				if x.cutOff {
					for range 2 { // a restart does not end the doubt
						time.Sleep(5 * time.Second)
						WantError(t, n1.Client(Database(1)), "CLUSTERDOWN this node was restored", "SET", "k", "lost")
						n1.Stop()
						n1.Up()
					}
					Want(t, n1.Client(), "OK", "SET", "merged", "v")
					w.Net.HealAll()
				}
				n1.EndsWith(node.ErrRolledBack)
				n1.Up()
				w.Together(time.Minute, n1, n2, n3)
				w.WantOwnersToVote(n2)
				for _, m := range []*Machine{n1, n2, n3} {
					for db := range 2 {
						Want(t, m.Client(Database(db)), "new", "GET", "k")
					}
				}
				if x.cutOff {
					Want(t, n2.Client(), "v", "GET", "merged")
				}
			})
		})
	}
}

// The operator recovers the copy against the advice, in more steps than the cluster has taken.
func TestARecoveredOneNodeCopyYieldsToTheClusterThatHasOutgrownIt(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		copied, n1, n2, n3 := outgrow(w, Standalone, OneThread)
		w.CutOff(n1, n2, n3)
		n1.Disk, n1.Opts.Restored = copied, true
		c := n1.Up().Client(Database(1))
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		Want(t, c, "old", "GETSET", "k", "alone")
		if own, theirs := n1.Status().Epoch, n2.Status().Epoch; own <= theirs {
			t.Fatalf("the copy is at epoch %d, and the cluster at %d", own, theirs)
		}
		w.Net.HealAll()
		time.Sleep(10 * time.Second)
		c = n1.Client(Database(1)) // the node has closed its clients' connections
		WantError(t, c, "CLUSTERDOWN this node was restored from a copy and has continued alone", "GET", "k")
		for _, m := range []*Machine{n2, n3} {
			Want(t, m.Client(Database(1)), "new", "GET", "k")
			select {
			case err := <-m.Life.Node.Failed():
				t.Errorf("%s ends with: %v", m.Name, err)
			default:
			}
		}
	})
}

func TestARestoredOneNodeClusterServesOnceTheOperatorConfirmsIt(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", Standalone).Up()
		Want(t, n1.Client(), "OK", "SET", "k", "v")
		n1.RestoreFrom(n1.Snapshot())
		c := n1.Client()
		if st := Do(t, c, "STRONG", "STATUS").(string); !strings.Contains(st, "if none has, run shoal strong recover") {
			t.Error(st)
		}
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		Want(t, c, "v", "GET", "k")
		n2 := w.Machine("n2", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2)
		Want(t, c, "OK", "RING", "LEAVE", "n2")
		n2.AwaitExit()
		n1.Stop()
		n1.Up()
		if err := n2.Start(); err == nil { // a member that has left is no sign of another cluster
			n2.AwaitExit()
		}
		Want(t, n1.Client(), "v", "GET", "k")
	})
}

func TestAnIsolatedCopyServesItsStrongDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		Want(t, all[0].Client(), 1, "INCR", "n")
		time.Sleep(time.Second)
		original := all[1]
		for i, restored := range []bool{false, true} { // the second is a copy of the first
			clone := original.CloneTo(fmt.Sprint("n", 8+i))
			clone.Opts.Isolated, clone.Opts.Restored = true, restored
			clone.Up().AwaitReadyz(10 * time.Second)
			Want(t, clone.Client(), 2+i, "INCR", "n")
			original = clone
		}
		Want(t, all[0].Client(), "1", "GET", "n")
	})
}

func TestACutOffNodeNeitherAdvisesNorPerformsARecovery(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		alone, others := w.ThreeWithAStrongDatabase()
		w.CutOff(alone, others...)
		time.Sleep(5 * time.Second)
		c := alone.Client()
		for _, command := range []string{"STRONG", "RING"} {
			st := Do(t, c, command, "STATUS").(string)
			if !strings.Contains(st, "or serving it behind a network partition") || strings.Contains(st, "recover") {
				t.Error(st)
			}
		}
		for _, option := range []string{"JSON", "YES"} {
			WantError(t, c, "ERR no answer from", "STRONG", "RECOVER", "ALL", option)
		}
		Want(t, others[0].Client(Database(1)), "OK", "SET", "k", "v")
		w.Net.HealAll()
		w.WantOwnersToVote(alone)
		Want(t, alone.Client(Database(1)), "v", "GET", "k")
	})
}

// n1 is copied before it takes partitions over from n2, and n2 afterwards, so neither copy has them.
func TestARestoreReportsThePartitionsThatNoCopyHas(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		oneCopy := func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 }
		n1 := w.Machine("n1", Bootstrapping("n1", "n2"), oneCopy)
		n2 := w.Machine("n2", Bootstrapping("n1", "n2"), oneCopy)
		Check(t, n1.Start())
		n2.Up()
		n1.Ready(time.Minute)
		w.AwaitSettled(n1)
		overview := func() (v struct {
			Owners [][]int
			Lost   []int `json:"partitions_lost"`
		}) {
			Check(t, json.Unmarshal([]byte(Do(t, n1.Client(), "RING", "OVERVIEW").(string)), &v))
			return v
		}
		before := overview()
		early := n1.Snapshot()
		Want(t, n1.Client(), "OK", "RING", "WEIGHT", "n1", 20)
		w.AwaitSettled(n1)
		time.Sleep(2 * time.Second)
		late := n2.Snapshot()
		n2.Stop()
		n1.RestoreFrom(early)
		n2.Disk, n2.Opts.Restored = late, true
		n2.Up()
		w.Eventually(time.Minute, "the first loss is logged", func() string {
			if strings.Contains(w.Logs.String(), "DATA LOSS") {
				return ""
			}
			return "there is none"
		})
		time.Sleep(500 * time.Millisecond) // the others are held back for a second
		n1.Stop()
		n1.Up()
		w.AwaitSettled(n1)
		time.Sleep(2 * time.Second)
		after := overview()
		var moved []int
		for p, owners := range after.Owners {
			if !slices.Equal(owners, before.Owners[p]) {
				moved = append(moved, p)
			}
		}
		if !slices.Equal(after.Lost, moved) {
			t.Errorf("the partitions %v have moved, and %v are reported as lost", moved, after.Lost)
		}
	})
}
