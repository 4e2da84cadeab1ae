package cluster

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
)

// restoreFrom restarts the node on a copy of an earlier disk.
func (m *machine) restoreFrom(disk *vfs.MemFS) {
	m.stop()
	m.disk, m.opts.Restored = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng()}), true
	m.up()
	m.opts.Restored = false
}

// wantOwnersToVote waits for the ring to settle, after which the voters of database 1 must be its owners.
func (w *world) wantOwnersToVote(asked *machine) {
	w.t.Helper()
	w.awaitSettled(asked)
	var owners []string
	for _, m := range w.ownersOf(1, asked) {
		owners = append(owners, m.name)
	}
	if d := databaseStatus(w.t, asked.client(), 1); !slices.Equal(d.Voters, slices.Sorted(slices.Values(owners))) {
		w.t.Fatalf("the owners are %v, and the status is %+v", owners, d)
	}
}

// awaitExit waits until the node stops by itself, and returns why.
func (m *machine) awaitExit() (err error) {
	m.w.t.Helper()
	select {
	case err = <-m.life.node.Failed():
		m.stop()
	case <-time.After(time.Minute):
		m.w.t.Fatalf("%s is still running", m.name)
	}
	return err
}

func without(all []*machine, some ...*machine) []*machine {
	return slices.DeleteFunc(slices.Clone(all), func(m *machine) bool { return slices.Contains(some, m) })
}

func TestAStrongDatabaseFollowsGrowthLeaveAndReplace(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := []*machine{w.machine("n1").up()}
		w.makeStrong(1, all...)
		load := startTickets(t, 1, all...)
		for _, names := range variants([][]string{{"n2", "n3"}}, []string{"n4", "n5"}) {
			for _, name := range names {
				all = append(all, w.machine(name, joining("n1")).up())
			}
			w.together(30*time.Second, all...)
			w.wantOwnersToVote(all[0])
			load.through(all...)
		}
		for _, command := range variants([]string{"REPLACE"}, "LEAVE") {
			first := w.ownersOf(1, all[0])[0]
			args, rest := []any{command, first.name}, without(all, first)
			all = rest
			if command == "REPLACE" {
				staged := func(o *node.Options) { o.Staged = true }
				all = append(all, w.machine("n6", joining(rest[0].name), staged).up())
				args = append(args, "n6")
				time.Sleep(time.Second)
			}
			load.through(rest...)
			c := rest[0].client()
			if plan := do(t, c, append([]any{"RING", "PLAN"}, args...)...).(string); !strings.Contains(plan,
				"strong databases whose replicas change: 1\n") {
				t.Error(plan)
			}
			want(t, c, "OK", append([]any{"RING"}, args...)...)
			first.awaitExit()
			if d := databaseStatus(t, c, 1); slices.Contains(d.Voters, first.name) || len(d.Voters) != 3 {
				t.Errorf("%s has left, and the status is %+v", first.name, d)
			}
			w.wantOwnersToVote(rest[0])
		}
		load.endWithoutFailure(all[0])
	})
}

func TestARollingRestartFailsNoStrongCommand(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.makeStrong(1, n1, n2, n3)
		all := w.ownersOf(1, n1)
		load := startTickets(t, 1, all...)
		for _, m := range all {
			load.through(without(all, m)...)
			m.stop()
			time.Sleep(300 * time.Millisecond)
			m.up().awaitReadyz(10 * time.Second)
		}
		load.endWithoutFailure(n1)
	})
}

// After each replacement another node is killed, so that the new replica is needed.
func TestAStrongReplicaIsRebuiltAfterItsDiskIsWipedOrRestored(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.makeStrong(1, n1, n2, n3)
		all := w.ownersOf(1, n1)
		load := startTickets(t, 1, all...)
		for _, loseState := range []func(*machine){
			func(m *machine) { m.wipe(); m.up() },
			func(m *machine) { old := m.snapshot(); time.Sleep(time.Second); m.restoreFrom(old) },
		} {
			loseState(all[0])
			w.wantOwnersToVote(all[2])
			all[1].kill()
			do(t, all[0].client(database(1)), "GET", "tickets")
			all[1].up()
			w.awaitSettled(all[2])
		}
		load.end(all[0])
	})
}

func TestALeaderWithAFullDiskHandsOver(t *testing.T) {
	if !*long {
		t.Skip("filling a disk is expensive: run with -long")
	}
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(smallLog)
		leader := w.machines[w.makeStrong(1, n1, n2, n3).Leader]
		load := startTickets(t, 1, n1, n2, n3)
		w.fillUp(leader)
		time.Sleep(2 * time.Second)
		c := leader.client(database(1))
		want(t, c, "OK", "SET", "k", "v")
		if d := databaseStatus(t, c, 1); d.Leader == leader.name || !d.Available {
			t.Errorf("the disk of %s is full, and the status is %+v", leader.name, d)
		}
		wantError(t, c, "ERR database 1 cannot be switched while the disk of "+leader.name, "STRONG", "OFF", 1)
		leader.full.Store(false)
		w.wantOwnersToVote(n1)
		load.end(leader)
	})
}

func planRecovery(t *testing.T, m *machine) (r admin.Recovery) {
	t.Helper()
	if err := json.Unmarshal([]byte(do(t, m.client(), "STRONG", "RECOVER", "ALL", "JSON").(string)), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRecoveryAfterAllDisksAreRestoredTakesTheNewestReplica(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := []*machine{n1, n3, n2}
		w.makeStrong(1, all...)
		var copies []*vfs.MemFS
		for i, m := range all {
			want(t, m.client(database(1)), i+1, "INCR", "n")
			time.Sleep(time.Second)
			copies = append(copies, m.snapshot())
		}
		wantError(t, n1.client(), "ERR database 1 needs no recovery", "STRONG", "RECOVER", 1, "YES")
		do(t, n1.client(database(1)), "FLUSHDB")
		powerCut(100, all...)
		for i, m := range all {
			m.disk, m.opts.Restored = copies[i], true
			m.up()
		}
		w.together(time.Minute, all...)
		c := n1.client(database(1))
		wantError(t, c, "CLUSTERDOWN", "GET", "n")
		if r := planRecovery(t, n1); r.Force != nil || r.Forget != nil || !strings.Contains(r.Text, "replica on n2") {
			t.Fatalf("the plan is %+v", r)
		}
		want(t, c, "OK", "STRONG", "RECOVER", "ALL", "YES")
		w.wantOwnersToVote(n1)
		want(t, c, 4, "INCR", "n")
	})
}

func TestRecoveryForcesTheRingIfThatHasNoMajorityEither(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.makeStrong(1, n1, n2, n3)
		want(t, n1.client(database(1)), 1, "INCR", "n")
		time.Sleep(time.Second)
		powerCut(100, n2, n3)
		time.Sleep(3 * time.Second)
		wantError(t, n1.client(), "ERR the lost nodes must be removed first: run RING FORCE n2 n3,",
			"STRONG", "RECOVER", 1, "YES")
		if said := do(t, n1.client(), "RING", "FORCE", "n2", "n3").(string); !strings.Contains(said,
			"which need shoal strong recover: 1\n") {
			t.Error(said)
		}
		if err := n1.awaitExit(); !errors.Is(err, node.ErrForced) {
			t.Fatal(err)
		}
		c := n1.up().client(database(1))
		wantError(t, c, "CLUSTERDOWN", "GET", "n")
		want(t, c, "OK", "STRONG", "RECOVER", 1, "YES")
		want(t, c, 2, "INCR", "n")
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		if err := n2.awaitExit(); !strings.Contains(fmt.Sprint(err), "this node was given up") {
			t.Errorf("n2 stops with %v", err)
		}
	})
}

func TestRecoveryForgetsLostOwners(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := []*machine{n1, n2, n3, w.machine("n4", joining("n1")).up(), w.machine("n5", joining("n1")).up()}
		w.together(30*time.Second, all...)
		w.makeStrong(1, all...)
		owners := w.ownersOf(1, n1)
		asked := without(all, owners...)[0]
		c := asked.client(database(1))
		want(t, c, 1, "INCR", "n")
		time.Sleep(time.Second)
		powerCut(100, owners[:2]...)
		time.Sleep(3 * time.Second)
		r := planRecovery(t, asked)
		if len(r.Forget) != 2 || r.Force != nil || !strings.Contains(r.Text, "replica on "+owners[2].name) {
			t.Fatalf("the plan is %+v", r)
		}
		for _, name := range r.Forget {
			want(t, c, "OK", "RING", "FORGET", name)
		}
		want(t, c, "OK", "STRONG", "RECOVER", 1, "YES")
		w.wantOwnersToVote(asked)
		want(t, c, 2, "INCR", "n")
	})
}

// The node that returns has a write that the recovery has given up.
func TestAVoterThatReturnsAfterARecoveryDiscardsItsReplica(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.makeStrong(1, n1, n2, n3)
		want(t, n1.client(database(1)), "OK", "SET", "k", "old")
		time.Sleep(time.Second)
		old := n2.snapshot()
		n1.stop()
		want(t, n3.client(database(1)), "OK", "SET", "given up", "v")
		n3.stop()
		n2.restoreFrom(old)
		n1.up()
		time.Sleep(3 * time.Second)
		if r := planRecovery(t, n1); r.Forget != nil || !strings.Contains(r.Text, "May return unchanged") {
			t.Fatalf("the plan is %+v", r)
		}
		want(t, n1.client(), "OK", "STRONG", "RECOVER", 1, "YES")
		want(t, n1.client(database(1)), "old", "GETSET", "k", "new")
		n3.up()
		w.wantOwnersToVote(n3)
		n1.kill()
		want(t, n3.client(database(1)), []any{"new", nil}, "MGET", "k", "given up")
	})
}
