package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// writers write new keys through some nodes, and read old ones, until they are stopped. Each retries a failed
// operation, as clients do. An acknowledged write must be readable at any later time.
type writers struct {
	t     *testing.T
	mu    sync.Mutex
	at    []*redis.Client
	most  int // times that each operation is tried, each time through another node
	acked []string
	stop  context.CancelFunc
	wg    sync.WaitGroup
}

func startWriters(t *testing.T, n int, at ...*machine) *writers {
	x := &writers{t: t, most: 2}
	x.through(at...)
	ctx, stop := context.WithCancel(background)
	x.stop = stop
	for i := range n {
		x.wg.Add(1)
		go func() {
			defer x.wg.Done()
			r := rand.New(rand.NewPCG(uint64(i), 1))
			for j := 0; ctx.Err() == nil; j++ {
				x.step(fmt.Sprintf("w%d-%d", i, j), r)
				time.Sleep(min(slowdown, 4) * 20 * time.Millisecond)
			}
		}()
	}
	return x
}

func (x *writers) through(at ...*machine) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.at = clients(at...)
}

func (x *writers) tries(n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.most = n
}

func (x *writers) try(r *rand.Rand, f func(c *redis.Client) error) (err error) {
	first := r.IntN(1 << 30)
	x.mu.Lock()
	at, most := x.at, x.most // the current limit; some tries may be used up when it is lowered
	x.mu.Unlock()
	for n, away := 0, 0; ; {
		if err = f(at[(first+n+away)%len(at)]); err == nil {
			return nil
		}
		if _, answered := err.(redis.Error); !answered && away < len(at) {
			away++ // every client then goes to another node: this one may be the one that was just killed
		} else {
			n++
		}
		if n >= most {
			return err
		}
		if most > 2 {
			time.Sleep(20 * time.Millisecond)
		}
	}
}

func (x *writers) step(key string, r *rand.Rand) {
	if err := x.try(r, func(c *redis.Client) error { return c.Set(background, key, key, 0).Err() }); err != nil {
		x.t.Errorf("SET %s: %v", key, err)
		return
	}
	x.mu.Lock()
	x.acked = append(x.acked, key)
	old := x.acked[r.IntN(len(x.acked))]
	x.mu.Unlock()
	got := ""
	err := x.try(r, func(c *redis.Client) (err error) { got, err = c.Get(background, old).Result(); return err })
	if err != nil || got != old {
		x.t.Errorf("GET %s answers %q, %v", old, got, err)
	}
}

// end stops the writers, and checks that every node has every acknowledged write.
func (x *writers) end(machines ...*machine) {
	x.t.Helper()
	x.stop()
	x.wg.Wait()
	for _, c := range clients(machines...) {
		for keys := range slices.Chunk(x.acked, 200) {
			pipe := c.Pipeline()
			for _, key := range keys {
				pipe.Get(background, key)
			}
			answers, _ := pipe.Exec(background) // each answer has its own error
			for i, key := range keys {
				if got, err := answers[i].(*redis.StringCmd).Result(); err != nil || got != key {
					x.t.Fatalf("GET %s: %q, %v", key, got, err)
				}
			}
		}
		want(x.t, c, len(x.acked), "DBSIZE")
	}
}

// A cluster grows from one node to four and shrinks to three while clients write and read. Nothing fails, nothing is
// lost, and the node that has left holds nothing.
func TestAClusterGrowsAndShrinksWithItsData(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		m := []*machine{w.machine("n1").up()}
		load := startWriters(t, 4, m...)
		time.Sleep(time.Second)
		for i := 2; i <= 4; i++ {
			m = append(m, w.machine(fmt.Sprint("n", i), joining("n1")).up())
			w.together(30*time.Second, m...)
			load.through(m...)
			time.Sleep(time.Second)
		}
		w.eventually(30*time.Second, "former replicas are deleted", func() string {
			for _, x := range m {
				if st := x.status(); st.Retired != 0 || st.Replicas != 12 {
					return fmt.Sprintf("%s holds %d former replicas and %d others", x.name, st.Retired, st.Replicas)
				}
			}
			return ""
		})
		load.through(m[1:]...)
		want(t, m[1].client(), "OK", "RING", "LEAVE", "n1")
		select {
		case err := <-m[0].life.node.Failed():
			if err == nil || m[0].status().OwnKeys != 0 {
				t.Errorf("n1 ends with %v and %d keys", err, m[0].status().OwnKeys)
			}
		case <-time.After(time.Minute):
			t.Fatalf("n1 has not left: %+v", m[0].status())
		}
		m[0].stop()
		w.together(10*time.Second, m[1:]...)
		load.end(m[1:]...)
	})
}

// In its last seconds, a leaving node redirects clients that send it only keys that it coordinated, and serves clients
// that send it any keys.
func TestLeavingNodeRedirectsClusterClients(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		//lint:ignore SA1019 it is what these clients go by
		ranges := n1.client().ClusterSlots(background).Val()
		var all, led []string
		for i := range 60 {
			all = append(all, fmt.Sprint("k", i))
			slot := int(n1.client().ClusterKeySlot(background, all[i]).Val())
			for _, r := range ranges {
				if r.Start <= slot && slot <= r.End && r.Nodes[0].Addr == n2.client().Options().Addr {
					led = append(led, all[i])
				}
			}
		}
		aiming, plain := n2.client().Conn(), n2.client().Conn()
		defer aiming.Close()
		defer plain.Close()
		want(t, n1.client(), "OK", "RING", "LEAVE", "n2")
		for turn, moved := 0, 0; moved < 20; turn++ {
			if err := plain.Set(background, all[turn%len(all)], turn, 0).Err(); err != nil || turn > 2000 {
				t.Fatalf("after %d turns and %d redirections the plain client gets %v", turn, moved, err)
			}
			if err := aiming.Set(background, led[turn%len(led)], turn, 0).Err(); err != nil {
				moved++
				if !strings.HasPrefix(err.Error(), "MOVED ") ||
					strings.HasSuffix(err.Error(), n2.client().Options().Addr) {
					t.Fatal(err)
				}
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
}

// The other nodes take over a dead node's partitions, and copy each from its remaining owners.
func TestADeadNodeIsForgotten(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4", joining("n1")).up()
		w.together(30*time.Second, n1, n2, n3, n4)
		load := startWriters(t, 2, n1, n2, n3)
		time.Sleep(time.Second)
		wantError(t, n1.client(), "ERR n4 is alive", "RING", "FORGET", "n4")
		n4.kill()
		time.Sleep(3 * time.Second)
		want(t, n1.client(), "OK", "RING", "FORGET", "n4")
		w.together(60*time.Second, n1, n2, n3)
		w.eventually(30*time.Second, "three have everything", func() string {
			for _, x := range []*machine{n1, n2, n3} {
				if st := x.status(); st.Replicas != 16 || st.ReplicasInSync != 16 {
					return fmt.Sprintf("%s has %d of %d replicas whole", x.name, st.ReplicasInSync, st.Replicas)
				}
			}
			return ""
		})
		load.end(n1, n2, n3)
	})
}

// An impossible ring command is refused with one sentence, and changes nothing.
func TestRingCommandsThatAreRefused(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		c := n1.client()
		before := n1.status().Epoch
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
			wantError(t, c, text, args...)
		}
		if now := n1.status().Epoch; now != before {
			t.Errorf("the map has changed: epoch %d after %d", now, before)
		}
		alone := w.machine("n9").up()
		wantError(t, alone.client(), "ERR n9 is the last node", "RING", "LEAVE", "n9")
	})
}

// A staged node holds nothing until it is told to replace a member. It then has exactly that member's partitions, and
// the member exits.
func TestStagedNodeReplacesMember(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		load := startWriters(t, 2, n1, n3)
		n4 := w.machine("n4", joining("n1"), func(o *node.Options) { o.Staged = true }).up()
		time.Sleep(5 * time.Second)
		if st := n4.status(); st.Replicas != 0 || st.Moving != 0 || st.Members != 4 {
			t.Errorf("staged, n4 holds %d replicas and sees %d partitions move", st.Replicas, st.Moving)
		}
		plan := n1.client().Do(background, "RING", "PLAN", "REPLACE", "n2", "n4").String()
		if !strings.Contains(plan, "16 of 48 replicas move") {
			t.Error(plan)
		}
		want(t, n1.client(), "OK", "RING", "REPLACE", "n2", "n4")
		select {
		case <-n2.life.node.Failed():
		case <-time.After(time.Minute):
			t.Fatalf("n2 has not left: %s", n1.client().Do(background, "RING", "STATUS"))
		}
		n2.stop()
		w.together(10*time.Second, n1, n3, n4)
		w.eventually(10*time.Second, "all is settled", func() string {
			return strings.TrimPrefix(n1.client().Do(background, "RING", "PROGRESS").Val().(string)[:9], "settled:1")
		})
		load.end(n1, n3, n4)
	})
}

// CLUSTER MEET, Redis's way to join, works on an empty node that is its own cluster. A node that holds keys keeps them.
func TestEmptyNodeJoinsByClusterMeet(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4").up()
		host, port, _ := net.SplitHostPort(clientAddr("n1"))
		want(t, n4.client(), "OK", "SET", "mine", "1")
		wantError(t, n4.client(), "ERR this node holds 1 keys", "CLUSTER", "MEET", host, port)
		wantError(t, n4.client(), "ERR the node at 10.0.0.9:16379 cannot be joined", "CLUSTER", "MEET",
			"10.0.0.9", port)
		want(t, n4.client(), 1, "DEL", "mine")
		time.Sleep(5 * time.Second) // its tombstone is collected
		want(t, n4.client(), "OK", "CLUSTER", "MEET", host, port)
		if err := <-n4.life.node.Failed(); !errors.Is(err, node.ErrReset) {
			t.Fatal(err)
		}
		n4.stop()
		n4.up()
		w.together(30*time.Second, n1, n2, n3, n4)
	})
}

// A node that was staged gets its share by RING COMMIT. Status says what partitions wait for.
func TestStatusReportsWhyMovesWait(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		for i := range 100 {
			want(t, n1.client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		n4 := w.machine("n4", joining("n1"), func(o *node.Options) { o.Staged = true }).up()
		time.Sleep(3 * time.Second)
		w.net.Isolate(n4.ip)
		time.Sleep(200 * time.Millisecond) // not away yet
		want(t, n1.client(), "OK", "RING", "COMMIT")
		time.Sleep(6 * time.Second)
		status := n1.client().Do(background, "RING", "STATUS").String()
		for _, say := range []string{
			"n4    not reached", "12 partitions are moving", "n4 does not answer, and 12 partitions are moving to it",
		} {
			if !strings.Contains(status, say) {
				t.Errorf("no %q in %s", say, status)
			}
		}
		w.net.HealAll()
		w.together(30*time.Second, n1, n2, n3, n4)
		if st := n4.status(); st.Replicas != 12 {
			t.Errorf("n4 has %d replicas", st.Replicas)
		}
	})
}

// A rolling restart waits for "settled" before each node, so the cluster must not report it while a node is down.
func TestNotSettledWhileNodeIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		says := func(what string) {
			if status := n1.client().Do(background, "RING", "STATUS").String(); !strings.Contains(status, what) {
				t.Errorf("no %q in %s", what, status)
			}
		}
		n3.stop()
		says(": 1 node does not answer")
		n3.up()
		w.together(10*time.Second, n1, n2, n3)
		says(": settled")
	})
}

// A majority is lost permanently. After ring force, the survivors continue with all their data, and the cluster grows
// again. A removed node that returns is told that it was removed, and blocks no other node.
func TestRingForceRecoversFromLostMajority(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4", joining("n1")).up()
		w.together(30*time.Second, n1, n2, n3, n4)
		for i := range 200 {
			want(t, n1.client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		time.Sleep(5 * time.Second)
		wantError(t, n1.client(), "ERR RING FORCE is for lost nodes, but these are alive: n3, n4",
			"RING", "FORCE", "n3", "n4")
		n3.kill()
		n4.kill()
		time.Sleep(3 * time.Second)
		wantError(t, n1.client(), "ERR n4 cannot be reached either", "RING", "FORCE", "n3")
		if said := n1.client().Do(background, "RING", "PLAN", "FORCE", "n3", "n4").String(); !strings.Contains(said,
			"no replica is left: 0 of 16") {
			t.Error(said)
		}
		if err := n1.client().Do(background, "RING", "FORCE", "n3", "n4").Err(); err != nil {
			t.Fatal(err)
		}
		for _, x := range []*machine{n1, n2} {
			if err := <-x.life.node.Failed(); !errors.Is(err, node.ErrForced) {
				t.Fatal(err)
			}
			x.stop()
		}
		n1.up()
		n2.up()
		w.together(30*time.Second, n1, n2)
		n5 := w.machine("n5", joining("n1")).up()
		w.together(30*time.Second, n1, n2, n5)
		for _, x := range []*machine{n1, n2, n5} {
			for i := range 200 {
				want(t, x.client(), fmt.Sprint(i), "GET", fmt.Sprint("k", i))
			}
			want(t, x.client(), "OK", "SET", "new", "1")
		}
		if err := n3.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n3.life.node.Failed():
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		all := []*machine{n1, n2, n3}
		load := startWriters(t, 3, all...)
		for i, x := range all {
			load.through(all[(i+1)%3], all[(i+2)%3])
			time.Sleep(time.Second)
			x.stop()
			x.opts.Ahead = 1
			x.up()
			w.together(10*time.Second, all...)
			time.Sleep(2 * time.Second)
		}
		load.end(all...)
	})
}

// The first node starts over when the only other member has lost its data directory. It must bootstrap again, because
// that member waits for it.
func TestARefusedMeetIsForgotten(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1").up()
		w.machine("n9").up()
		want(t, n1.client(), "OK", "SET", "mine", "1")
		wantError(t, n1.client(), "ERR this node holds 1 keys", "CLUSTER", "MEET", ipOf("n9"), 6379)
		want(t, n1.client(), 1, "DEL", "mine")
		w.settled(time.Minute, n1)
		n2 := w.machine("n2", joining("n1")).up()
		w.together(30*time.Second, n1, n2)
		n2.wipe()
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		n1.restartsEmpty()
		w.together(30*time.Second, n1, n2)
	})
}
