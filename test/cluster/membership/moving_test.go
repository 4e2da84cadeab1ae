package membership

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A cluster grows from one node to four and shrinks to three while clients write and read. Nothing fails, nothing is
// lost, and the node that has left holds nothing.
func TestAClusterGrowsAndShrinksWithItsData(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		m := []*Machine{w.Machine("n1").Up()}
		load := StartWriters(t, 4, m...)
		time.Sleep(time.Second)
		for i := 2; i <= 4; i++ {
			m = append(m, w.Machine(fmt.Sprint("n", i), Joining("n1")).Up())
			w.Together(30*time.Second, m...)
			load.Through(m...)
			time.Sleep(time.Second)
		}
		w.Eventually(30*time.Second, "former replicas are deleted", func() string {
			for _, x := range m {
				if st := x.Status(); st.Retired != 0 || st.Replicas != 12 {
					return fmt.Sprintf("%s holds %d former replicas and %d others", x.Name, st.Retired, st.Replicas)
				}
			}
			return ""
		})
		load.Through(m[1:]...)
		Want(t, m[1].Client(), "OK", "RING", "LEAVE", "n1")
		select {
		case err := <-m[0].Life.Node.Failed():
			if err == nil || m[0].Status().OwnKeys != 0 {
				t.Errorf("n1 ends with %v and %d keys", err, m[0].Status().OwnKeys)
			}
		case <-time.After(time.Minute):
			t.Fatalf("n1 has not left: %+v", m[0].Status())
		}
		m[0].Stop()
		w.Together(10*time.Second, m[1:]...)
		load.End(m[1:]...)
	})
}

// In its last seconds, a leaving node redirects clients that send it only keys that it coordinated, and serves clients
// that send it any keys.
func TestLeavingNodeRedirectsClusterClients(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		//lint:ignore SA1019 it is what these clients go by
		ranges := n1.Client().ClusterSlots(Background).Val()
		var all, led []string
		for i := range 60 {
			all = append(all, fmt.Sprint("k", i))
			slot := int(n1.Client().ClusterKeySlot(Background, all[i]).Val())
			for _, r := range ranges {
				if r.Start <= slot && slot <= r.End && r.Nodes[0].Addr == n2.Client().Options().Addr {
					led = append(led, all[i])
				}
			}
		}
		aiming, plain := n2.Client().Conn(), n2.Client().Conn()
		defer aiming.Close()
		defer plain.Close()
		Want(t, n1.Client(), "OK", "RING", "LEAVE", "n2")
		for turn, moved := 0, 0; moved < 20; turn++ {
			if err := plain.Set(Background, all[turn%len(all)], turn, 0).Err(); err != nil || turn > 2000 {
				t.Fatalf("after %d turns and %d redirections the plain client gets %v", turn, moved, err)
			}
			if err := aiming.Set(Background, led[turn%len(led)], turn, 0).Err(); err != nil {
				moved++
				if !strings.HasPrefix(err.Error(), "MOVED ") ||
					strings.HasSuffix(err.Error(), n2.Client().Options().Addr) {
					t.Fatal(err)
				}
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
}

// The other nodes take over a dead node's partitions, and copy each from its remaining owners.
func TestADeadNodeIsForgotten(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
		load := StartWriters(t, 2, n1, n2, n3)
		time.Sleep(time.Second)
		WantError(t, n1.Client(), "ERR n4 is alive", "RING", "FORGET", "n4")
		n4.Kill()
		time.Sleep(3 * time.Second)
		Want(t, n1.Client(), "OK", "RING", "FORGET", "n4")
		w.Together(60*time.Second, n1, n2, n3)
		w.Eventually(30*time.Second, "three have everything", func() string {
			for _, x := range []*Machine{n1, n2, n3} {
				if st := x.Status(); st.Replicas != 16 || st.ReplicasInSync != 16 {
					return fmt.Sprintf("%s has %d of %d replicas whole", x.Name, st.ReplicasInSync, st.Replicas)
				}
			}
			return ""
		})
		load.End(n1, n2, n3)
	})
}

// An impossible ring command is refused with one sentence, and changes nothing.
func TestRingCommandsThatAreRefused(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		before := n1.Status().Epoch
		for text, args := range map[string][]any{
			`ERR no node of this cluster is named "n9"`:         {"RING", "LEAVE", "n9"},
			"ERR n1 is this node, and alive":                    {"RING", "FORGET", "n1"},
			`ERR the weight "0" is not a number from`:           {"RING", "WEIGHT", "n1", "0"},
			"ERR unknown subcommand 'WHAT'":                     {"RING", "WHAT"},
			"ERR this node is already in a cluster":             {"CLUSTER", "MEET", "127.0.0.1", "7000"},
			"ERR n2 is alive: to remove it, run RING LEAVE n2":  {"CLUSTER", "FORGET", "n2"},
			"ERR slots are spread by the nodes' weights":        {"CLUSTER", "SETSLOT", "1", "NODE", "n2"},
			`ERR zone "a zone": want at most 64 letters`:        {"RING", "ZONE", "n2", "a zone"},
			"ERR n2 already owns partitions: start a new node":  {"RING", "REPLACE", "n3", "n2"},
			"ERR n2 cannot replace itself":                      {"RING", "REPLACE", "n2", "n2"},
			"ERR RING WEIGHT needs the name of a node and its ": {"RING", "PLAN", "WEIGHT", "n1"},
		} {
			WantError(t, c, text, args...)
		}
		if now := n1.Status().Epoch; now != before {
			t.Errorf("the map has changed: epoch %d after %d", now, before)
		}
		alone := w.Machine("n9").Up()
		WantError(t, alone.Client(), "ERR n9 is the last node", "RING", "LEAVE", "n9")
	})
}

// A staged node holds nothing until it is told to replace a member. It then has exactly that member's partitions, and
// the member exits.
func TestStagedNodeReplacesMember(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		load := StartWriters(t, 2, n1, n3)
		n4 := w.Machine("n4", Joining("n1"), func(o *node.Options) { o.Staged = true }).Up()
		time.Sleep(5 * time.Second)
		if st := n4.Status(); st.Replicas != 0 || st.Moving != 0 || st.Members != 4 {
			t.Errorf("staged, n4 holds %d replicas and sees %d partitions move", st.Replicas, st.Moving)
		}
		plan := n1.Client().Do(Background, "RING", "PLAN", "REPLACE", "n2", "n4").String()
		if !strings.Contains(plan, "16 of 48 replicas move") {
			t.Error(plan)
		}
		Want(t, n1.Client(), "OK", "RING", "REPLACE", "n2", "n4")
		select {
		case <-n2.Life.Node.Failed():
		case <-time.After(time.Minute):
			t.Fatalf("n2 has not left: %s", n1.Client().Do(Background, "RING", "STATUS"))
		}
		n2.Stop()
		w.Together(10*time.Second, n1, n3, n4)
		w.Eventually(10*time.Second, "all is settled", func() string {
			return strings.TrimPrefix(n1.Client().Do(Background, "RING", "PROGRESS").Val().(string)[:9], "settled:1")
		})
		load.End(n1, n3, n4)
	})
}

// CLUSTER MEET, Redis's way to join, works on an empty node that is its own cluster. A node that holds keys keeps them.
func TestEmptyNodeJoinsByClusterMeet(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4").Up()
		host, port, _ := net.SplitHostPort(ClientAddr("n1"))
		Want(t, n4.Client(), "OK", "SET", "mine", "1")
		WantError(t, n4.Client(), "ERR this node holds 1 keys", "CLUSTER", "MEET", host, port)
		WantError(t, n4.Client(), "ERR the node at 10.0.0.9:16379 cannot be joined", "CLUSTER", "MEET",
			"10.0.0.9", port)
		Want(t, n4.Client(), 1, "DEL", "mine")
		time.Sleep(5 * time.Second) // its tombstone is collected
		Want(t, n4.Client(), "OK", "CLUSTER", "MEET", host, port)
		if err := <-n4.Life.Node.Failed(); !errors.Is(err, node.ErrReset) {
			t.Fatal(err)
		}
		n4.Stop()
		n4.Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
	})
}

// A node that was staged gets its share by RING COMMIT. Status says what partitions wait for.
func TestStatusReportsWhyMovesWait(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for i := range 100 {
			Want(t, n1.Client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		n4 := w.Machine("n4", Joining("n1"), func(o *node.Options) { o.Staged = true }).Up()
		time.Sleep(3 * time.Second)
		w.Net.Isolate(n4.IP)
		time.Sleep(200 * time.Millisecond) // not away yet
		Want(t, n1.Client(), "OK", "RING", "COMMIT")
		time.Sleep(6 * time.Second)
		status := n1.Client().Do(Background, "RING", "STATUS").String()
		for _, say := range []string{
			"n4    not reached", "12 partitions are moving", "n4 does not answer, and 12 partitions are moving to it",
		} {
			if !strings.Contains(status, say) {
				t.Errorf("no %q in %s", say, status)
			}
		}
		w.Net.HealAll()
		w.Together(30*time.Second, n1, n2, n3, n4)
		if st := n4.Status(); st.Replicas != 12 {
			t.Errorf("n4 has %d replicas", st.Replicas)
		}
	})
}

// A rolling restart waits for "settled" before each node, so the cluster must not report it while a node is down.
func TestNotSettledWhileNodeIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		says := func(what string) {
			if status := n1.Client().Do(Background, "RING", "STATUS").String(); !strings.Contains(status, what) {
				t.Errorf("no %q in %s", what, status)
			}
		}
		n3.Stop()
		says(": 1 node does not answer")
		n3.Up()
		w.Together(10*time.Second, n1, n2, n3)
		says(": settled")
	})
}

// A majority is lost permanently. After ring force, the survivors continue with all their data, and the cluster grows
// again. A removed node that returns is told that it was removed, and blocks no other node.
func TestRingForceRecoversFromLostMajority(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
		for i := range 200 {
			Want(t, n1.Client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		time.Sleep(5 * time.Second)
		WantError(t, n1.Client(), "ERR RING FORCE is for lost nodes, but these are alive: n3, n4",
			"RING", "FORCE", "n3", "n4")
		n3.Kill()
		n4.Kill()
		time.Sleep(3 * time.Second)
		WantError(t, n1.Client(), "ERR n4 cannot be reached either", "RING", "FORCE", "n3")
		if said := n1.Client().Do(Background, "RING", "PLAN", "FORCE", "n3", "n4").String(); !strings.Contains(said,
			"no replica is left: 0 of 16") {
			t.Error(said)
		}
		if err := n1.Client().Do(Background, "RING", "FORCE", "n3", "n4").Err(); err != nil {
			t.Fatal(err)
		}
		forced := time.Now()
		WantError(t, n1.Client(Patient), "ERR the members have not agreed to the change, because this node is stopping",
			"RING", "CANCEL")
		if waited := time.Since(forced); waited > time.Second {
			t.Errorf("a change of the old ring map delayed the restart by %v", waited)
		}
		for _, x := range []*Machine{n1, n2} {
			if err := <-x.Life.Node.Failed(); !errors.Is(err, node.ErrForced) {
				t.Fatal(err)
			}
			x.Stop()
		}
		n1.Up()
		n2.Up()
		w.Together(30*time.Second, n1, n2)
		n5 := w.Machine("n5", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n5)
		for _, x := range []*Machine{n1, n2, n5} {
			for i := range 200 {
				Want(t, x.Client(), fmt.Sprint(i), "GET", fmt.Sprint("k", i))
			}
			Want(t, x.Client(), "OK", "SET", "new", "1")
		}
		if err := n3.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n3.Life.Node.Failed():
			if err == nil || !strings.Contains(err.Error(), "this node was given up") {
				t.Error(err)
			}
		case <-time.After(30 * time.Second):
			t.Error("n3 is not told that it was given up")
		}
	})
}

// Nodes are replaced by those of the next version, one after the other, under load: each speaks the older version with
// those that are not.
func TestARollingUpgrade(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3}
		load := StartWriters(t, 3, all...)
		for i, x := range all {
			load.Through(all[(i+1)%3], all[(i+2)%3])
			time.Sleep(time.Second)
			x.Stop()
			x.Opts.Ahead = 1
			x.Up()
			w.Together(10*time.Second, all...)
			time.Sleep(2 * time.Second)
		}
		load.End(all...)
	})
}

// The first node starts over when the only other member has lost its data directory. It must bootstrap again, because
// that member waits for it.
func TestARefusedMeetIsForgotten(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		w.Machine("n9").Up()
		Want(t, n1.Client(), "OK", "SET", "mine", "1")
		WantError(t, n1.Client(), "ERR this node holds 1 keys", "CLUSTER", "MEET", IPOf("n9"), 6379)
		Want(t, n1.Client(), 1, "DEL", "mine")
		w.Settled(time.Minute, n1)
		n2 := w.Machine("n2", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2)
		n2.Wipe()
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		restartsEmpty(n1)
		w.Together(30*time.Second, n1, n2)
	})
}
