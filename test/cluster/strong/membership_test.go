package strong

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/admin"
	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestAStrongDatabaseFollowsGrowthLeaveAndReplace(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := []*Machine{w.Machine("n1").Up()}
		w.MakeStrong(1, all...)
		load := StartTickets(t, 1, all...)
		for _, names := range Variants([][]string{{"n2", "n3"}}, []string{"n4", "n5"}) {
			for _, name := range names {
				all = append(all, w.Machine(name, Joining("n1")).Up())
			}
			w.Together(30*time.Second, all...)
			w.WantOwnersToVote(all[0])
			load.Through(all...)
		}
		for _, command := range Variants([]string{"REPLACE"}, "LEAVE") {
			first := w.OwnersOf(1, all[0])[0]
			args, rest := []any{command, first.Name}, Without(all, first)
			all = rest
			if command == "REPLACE" {
				staged := func(o *node.Options) { o.Staged = true }
				all = append(all, w.Machine("n6", Joining(rest[0].Name), staged).Up())
				args = append(args, "n6")
				time.Sleep(time.Second)
			}
			load.Through(rest...)
			c := rest[0].Client()
			if plan := Do(t, c, append([]any{"RING", "PLAN"}, args...)...).(string); !strings.Contains(plan,
				"strong databases whose replicas change: 1\n") {
				t.Error(plan)
			}
			Want(t, c, "OK", append([]any{"RING"}, args...)...)
			first.AwaitExit()
			if d := DatabaseStatus(t, c, 1); slices.Contains(d.Voters, first.Name) || len(d.Voters) != 3 {
				t.Errorf("%s has left, and the status is %+v", first.Name, d)
			}
			w.WantOwnersToVote(rest[0])
		}
		load.EndWithoutFailure(all[0])
	})
}

func TestARollingRestartFailsNoStrongCommand(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.MakeStrong(1, n1, n2, n3)
		all := w.OwnersOf(1, n1)
		load := StartTickets(t, 1, all...)
		for _, m := range all {
			load.Through(Without(all, m)...)
			m.Stop()
			time.Sleep(300 * time.Millisecond)
			m.Up().AwaitReadyz(10 * time.Second)
		}
		load.EndWithoutFailure(n1)
	})
}

// After each replacement another node is killed, so that the new replica is needed.
func TestAStrongReplicaIsRebuiltAfterItsDiskIsWipedOrRestored(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.MakeStrong(1, n1, n2, n3)
		all := w.OwnersOf(1, n1)
		load := StartTickets(t, 1, all...)
		for _, loseState := range []func(*Machine){
			func(m *Machine) { m.Wipe(); m.Up() },
			func(m *Machine) { old := m.Snapshot(); time.Sleep(time.Second); m.RestoreFrom(old) },
		} {
			loseState(all[0])
			w.WantOwnersToVote(all[2])
			all[1].Kill()
			Do(t, all[0].Client(Database(1)), "GET", "tickets")
			all[1].Up()
			w.AwaitSettled(all[2])
		}
		load.End(all[0])
	})
}

func TestALeaderWithAFullDiskHandsOver(t *testing.T) {
	if !*Long {
		t.Skip("filling a disk is expensive: run with -long")
	}
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(SmallLog)
		leader := w.Machines[w.MakeStrong(1, n1, n2, n3).Leader]
		load := StartTickets(t, 1, n1, n2, n3)
		w.FillUp(leader)
		time.Sleep(2 * time.Second)
		c := leader.Client(Database(1))
		Want(t, c, "OK", "SET", "k", "v")
		if d := DatabaseStatus(t, c, 1); d.Leader == leader.Name || !d.Available {
			t.Errorf("the disk of %s is full, and the status is %+v", leader.Name, d)
		}
		WantError(t, c, "ERR database 1 cannot be switched while the disk of "+leader.Name, "STRONG", "OFF", 1)
		leader.Full.Store(false)
		w.WantOwnersToVote(n1)
		load.End(leader)
	})
}

func planRecovery(t *testing.T, m *Machine) (r admin.Recovery) {
	t.Helper()
	if err := json.Unmarshal([]byte(Do(t, m.Client(), "STRONG", "RECOVER", "ALL", "JSON").(string)), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRecoveryAfterAllDisksAreRestoredTakesTheNewestReplica(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n3, n2}
		w.MakeStrong(1, all...)
		var copies []*vfs.MemFS
		for i, m := range all {
			Want(t, m.Client(Database(1)), i+1, "INCR", "n")
			time.Sleep(time.Second)
			copies = append(copies, m.Snapshot())
		}
		WantError(t, n1.Client(), "ERR database 1 needs no recovery", "STRONG", "RECOVER", 1, "YES")
		Do(t, n1.Client(Database(1)), "FLUSHDB")
		PowerCut(100, all...)
		for i, m := range all {
			m.Disk, m.Opts.Restored = copies[i], true
			m.Up()
		}
		w.Together(time.Minute, all...)
		c := n1.Client(Database(1))
		WantError(t, c, "CLUSTERDOWN", "GET", "n")
		if r := planRecovery(t, n1); r.Force != nil || r.Forget != nil || !strings.Contains(r.Text, "replica on n2") {
			t.Fatalf("the plan is %+v", r)
		}
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		w.WantOwnersToVote(n1)
		Want(t, c, 4, "INCR", "n")
	})
}

func TestRecoveryForcesTheRingIfThatHasNoMajorityEither(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.MakeStrong(1, n1, n2, n3)
		Want(t, n1.Client(Database(1)), 1, "INCR", "n")
		time.Sleep(time.Second)
		PowerCut(100, n2, n3)
		time.Sleep(3 * time.Second)
		WantError(t, n1.Client(), "ERR the lost nodes must be removed first: run RING FORCE n2 n3,",
			"STRONG", "RECOVER", 1, "YES")
		if said := Do(t, n1.Client(), "RING", "FORCE", "n2", "n3").(string); !strings.Contains(said,
			"which need shoal strong recover: 1\n") {
			t.Error(said)
		}
		if err := n1.AwaitExit(); !errors.Is(err, node.ErrForced) {
			t.Fatal(err)
		}
		c := n1.Up().Client(Database(1))
		WantError(t, c, "CLUSTERDOWN", "GET", "n")
		Want(t, c, "OK", "STRONG", "RECOVER", 1, "YES")
		Want(t, c, 2, "INCR", "n")
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		if err := n2.AwaitExit(); !strings.Contains(fmt.Sprint(err), "this node was given up") {
			t.Errorf("n2 stops with %v", err)
		}
	})
}

func TestRingForceListsADatabaseWhoseLeaderHasNotNoticedTheLoss(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.ThreeWithAStrongDatabase()
		followers[0].Kill()
		followers[1].Kill()
		time.Sleep(100 * time.Millisecond)
		WantText(t, leader.Client(), "which need shoal strong recover: 1\n",
			"RING", "PLAN", "FORCE", followers[0].Name, followers[1].Name)
	})
}

func TestARecoveryJustAfterTheFailureIncludesADatabaseWhoseLeaderSurvives(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.ThreeWithAStrongDatabase()
		followers[0].Kill()
		followers[1].Kill()
		time.Sleep(100 * time.Millisecond)
		if r := planRecovery(t, leader); !slices.Equal(r.Databases, []int{1}) {
			t.Errorf("the plan is %+v", r)
		}
	})
}

func TestRecoveryForgetsLostOwners(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3, w.Machine("n4", Joining("n1")).Up(), w.Machine("n5", Joining("n1")).Up()}
		w.Together(30*time.Second, all...)
		w.MakeStrong(1, all...)
		owners := w.OwnersOf(1, n1)
		asked := Without(all, owners...)[0]
		c := asked.Client(Database(1))
		Want(t, c, 1, "INCR", "n")
		time.Sleep(time.Second)
		PowerCut(100, owners[:2]...)
		time.Sleep(3 * time.Second)
		r := planRecovery(t, asked)
		if len(r.Forget) != 2 || r.Force != nil || !strings.Contains(r.Text, "replica on "+owners[2].Name) {
			t.Fatalf("the plan is %+v", r)
		}
		for _, name := range r.Forget {
			Want(t, c, "OK", "RING", "FORGET", name)
		}
		Want(t, c, "OK", "STRONG", "RECOVER", 1, "YES")
		w.WantOwnersToVote(asked)
		Want(t, c, 2, "INCR", "n")
	})
}

// The node that returns has a write that the recovery has given up.
func TestAVoterThatReturnsAfterARecoveryDiscardsItsReplica(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.MakeStrong(1, n1, n2, n3)
		Want(t, n1.Client(Database(1)), "OK", "SET", "k", "old")
		time.Sleep(time.Second)
		old := n2.Snapshot()
		n1.Stop()
		Want(t, n3.Client(Database(1)), "OK", "SET", "given up", "v")
		n3.Stop()
		n2.RestoreFrom(old)
		n1.Up()
		time.Sleep(3 * time.Second)
		if r := planRecovery(t, n1); r.Forget != nil || !strings.Contains(r.Text, "May return unchanged") {
			t.Fatalf("the plan is %+v", r)
		}
		Want(t, n1.Client(), "OK", "STRONG", "RECOVER", 1, "YES")
		Want(t, n1.Client(Database(1)), "old", "GETSET", "k", "new")
		n3.Up()
		w.WantOwnersToVote(n3)
		n1.Kill()
		Want(t, n3.Client(Database(1)), []any{"new", nil}, "MGET", "k", "given up")
	})
}

// A restarting node refuses connections like a stopped one, but may have the only replica.
func TestRecoveryWaitsForTheNodesThatRingForceRestarts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3, w.Machine("n4", Joining("n1")).Up()}
		w.Together(30*time.Second, all...)
		w.MakeStrong(1, all...)
		owners := w.OwnersOf(1, n1)
		asked, slow := Without(all, owners...)[0], owners[2]
		Want(t, asked.Client(Database(1)), 1, "INCR", "n")
		time.Sleep(time.Second)
		PowerCut(100, owners[:2]...)
		time.Sleep(3 * time.Second)
		Do(t, asked.Client(), "RING", "FORCE", owners[0].Name, owners[1].Name)
		asked.EndsWith(node.ErrForced)
		slow.EndsWith(node.ErrForced)

		c := asked.Up().Client(Database(1))
		refusal := "ERR no answer yet from " + slow.Name
		WantError(t, c, refusal, "STRONG", "RECOVER", "ALL", "JSON")
		WantError(t, c, refusal, "STRONG", "RECOVER", "ALL", "SWITCHED-OFF", "YES")
		slow.Up()
		w.Together(30*time.Second, asked, slow)
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		w.WantOwnersToVote(asked)
		Want(t, c, 2, "INCR", "n")
	})
}

func TestANodeThatFailsInTheRestartOfRingForceCanBeForcedOut(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3, w.Machine("n4", Joining("n1")).Up()}
		w.Together(30*time.Second, all...)
		w.MakeStrong(1, all...)
		owners := w.OwnersOf(1, n1)
		failing, asked := Without(all, owners...)[0], owners[2]
		Want(t, asked.Client(Database(1)), 1, "INCR", "n")
		time.Sleep(time.Second)
		PowerCut(100, owners[:2]...)
		time.Sleep(3 * time.Second)
		Do(t, asked.Client(), "RING", "FORCE", owners[0].Name, owners[1].Name)
		asked.EndsWith(node.ErrForced)
		failing.EndsWith(node.ErrForced)

		Do(t, asked.Up().Client(), "RING", "FORCE", failing.Name)
		asked.EndsWith(node.ErrForced)
		c := asked.Up().Client(Database(1))
		Want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		Want(t, c, 2, "INCR", "n")
	})
}
