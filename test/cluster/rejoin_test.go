package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// These tests restart nodes as systemd or Kubernetes do: always with the same command line, whatever has happened to
// their data directories and to the other nodes.

// waits checks that the node answers LOADING with the given text, and keeps doing so for a while.
func (m *machine) waits(words ...string) {
	m.w.t.Helper()
	for range 20 {
		time.Sleep(time.Second)
		wantError(m.w.t, m.client(), "LOADING ", "GET", "k")
	}
	err := m.client().Do(background, "GET", "k").Err()
	for _, x := range words {
		if !strings.Contains(err.Error(), x) {
			m.w.t.Fatalf("%s answers %q, which does not say %q", m.name, err, x)
		}
	}
}

// restartsEmpty waits until the node gives up its identity, and starts it again, as cmd/shoal does.
func (m *machine) restartsEmpty() *machine {
	m.w.t.Helper()
	select {
	case err := <-m.life.node.Failed():
		if !errors.Is(err, node.ErrReset) {
			m.w.t.Fatalf("%s ends with: %v", m.name, err)
		}
	case <-time.After(20 * time.Second):
		m.w.t.Fatalf("%s does not start over", m.name)
	}
	m.stop()
	return m.up()
}

func TestWipedNodeNeverBootstrapsSecondCluster(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "SET", "k", "v")
		for _, m := range []*machine{n1, n2, n3} {
			m.wipe()
			for _, x := range []*machine{n1, n2, n3} {
				if x != m {
					w.net.CutBoth(m.ip, x.ip)
				}
			}
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
			m.waits("waiting for all 3 nodes", ": 1 ")
			w.net.HealAll()
			m.ready(10 * time.Second)
			w.together(5*time.Second, n1, n2, n3)
			w.filled(20*time.Second, n1, n2, n3)
		}
		for _, c := range clients(n1, n2, n3) {
			want(t, c, "v", "GET", "k")
		}
	})
}

func TestTwoOfThreeNodesDoNotBootstrap(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := bootstrapping("n1", "n2", "n3")
		n1, n2, n3 := w.machine("n1", all), w.machine("n2", all), w.machine("n3", all)
		for _, m := range []*machine{n1, n2} {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		n1.waits(": 2 ", "(n1, n2)", "10.0.0.3:16379")
		n3.up()
		w.together(5*time.Second, n1, n2, n3)
	})
}

// The machines go down when the map is on their disks, and their replicas may not be.
func TestClusterSurvivesPowerLossDuringBootstrap(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := bootstrapping("n1", "n2", "n3")
		machines := []*machine{w.machine("n1", all), w.machine("n2", all), w.machine("n3", all)}
		start := func() {
			for _, m := range machines {
				if err := m.start(); err != nil {
					t.Fatal(err)
				}
			}
		}
		start()
		for _, m := range machines {
			m.ready(10 * time.Second)
		}
		powerCut(0, machines...)
		start()
		w.together(5*time.Second, machines...)
		w.filled(20*time.Second, machines...)
		want(t, machines[0].client(), "OK", "SET", "k", "v")
		want(t, machines[2].client(), "v", "GET", "k")
	})
}

// A cluster was bootstrapped by a single node, which has lost its data directory. That node's command line names no
// peer.
func TestWipedSeedNodeRejoinsItsCluster(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1").up()
		n2, n3 := w.machine("n2", joining("n1")).up(), w.machine("n3", joining("n1")).up()
		// n3 may find n2 awaiting promotion, and asks again only after a sync interval.
		w.together(10*time.Second, n1, n2, n3)
		do(t, n1.client(), "SET", "k", "v")

		n1.wipe()
		n1.up() // it hears from the others before it bootstraps
		w.together(5*time.Second, n1, n2, n3)
		w.filled(20*time.Second, n1, n2, n3)
		want(t, n1.client(), "v", "GET", "k")

		cut := func() {
			n1.wipe()
			w.net.CutBoth(n1.ip, n2.ip)
			w.net.CutBoth(n1.ip, n3.ip)
			n1.up() // a cluster of its own
		}
		cut()
		w.net.HealAll()
		n1.restartsEmpty()
		w.together(5*time.Second, n1, n2, n3)
		w.filled(20*time.Second, n1, n2, n3)
		want(t, n1.client(), "v", "GET", "k")

		cut()
		want(t, n1.client(), "OK", "SET", "of its own", 1)
		w.net.HealAll()
		w.eventually(5*time.Second, "n1 takes no more writes", func() string {
			if err := n1.client().Do(background, "SET", "x", 1).Err(); err == nil ||
				!strings.HasPrefix(err.Error(), "CLUSTERDOWN this node bootstrapped a cluster of its own") {
				return fmt.Sprint(err)
			}
			return ""
		})
		wantError(t, n1.client(), "CLUSTERDOWN ", "GET", "k")
		if got := infoField(t, n1.client(), "ring", "ring_displaced"); got != "1" {
			t.Errorf("ring_displaced:%s", got)
		}
		if !strings.Contains(w.logs.String(), "refusing all operations") {
			t.Error("the log does not say so")
		}
	})
}

// A wiped node has learned that the cluster lists it, but too few members are up to admit it. It remembers that, even
// when it is alone later.
func TestKnownMemberNeverBootstrapsAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1").up()
		n2, n3 := w.machine("n2", joining("n1")).up(), w.machine("n3", joining("n1")).up()
		w.together(5*time.Second, n1, n2, n3)
		n3.stop()
		n1.wipe()
		if err := n1.start(); err != nil {
			t.Fatal(err)
		}
		n1.waits("majority")
		n1.kill()
		n2.stop()
		if err := n1.start(); err != nil {
			t.Fatal(err)
		}
		n1.waits("waiting for a cluster to join: no ", "answers")
		n2.up()
		n3.up()
		n1.ready(10 * time.Second)
		w.together(5*time.Second, n1, n2, n3)
	})
}

func TestJoinWithDataDirectoryOfAnotherCluster(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1").up()
		n2 := w.machine("n2").up()
		do(t, n2.client(), "SET", "k", "v")
		n2.stop()
		joining("n1")(&n2.opts)
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.life.node.Failed():
			if s := err.Error(); !strings.Contains(s, "only member of its own cluster") ||
				!strings.Contains(s, "1 keys") {
				t.Fatalf("ends with %q", s)
			}
		case <-time.After(5 * time.Second):
			t.Fatal("stays alone without a word")
		}
		n2.stop()
		n2.disk = vfs.NewCrashableMem()
		n2.opts.Join = nil
		n2.up().stop() // it holds nothing this time
		joining("n1")(&n2.opts)
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		n2.restartsEmpty()
		w.together(5*time.Second, n1, n2)
	})
}

func TestOperatorBootstrapsCluster(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := joining("n1", "n2", "n3")
		n1, n2, n3 := w.machine("n1", all), w.machine("n2", all), w.machine("n3", all)
		for _, m := range []*machine{n1, n2} {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		n1.waits("shoal init", "n1, n2")
		tell := func(m *machine) ([]string, error) {
			host := w.net.Host(inside)
			return node.Bootstrap(t.Context(), peerAddr(m.name), n1.opts.Secret, node.TLS{},
				node.World{Dial: host.Dial, Random: random})
		}
		names, err := tell(n2)
		if err != nil || fmt.Sprint(names) != "[n1 n2]" {
			t.Fatalf("founded %v, %v", names, err)
		}
		n1.ready(5 * time.Second)
		n3.up()
		w.together(5*time.Second, n1, n2, n3)
		if _, err := tell(n1); err == nil || !strings.Contains(err.Error(), "member of a cluster already") {
			t.Fatalf("founds another one: %v", err)
		}
	})
}

// move gives a machine another address.
func (m *machine) move(ip string) {
	m.ip = ip
	m.opts.Listen, m.opts.Peer = ip+":6379", ip+":16379"
}

// Each member moves once, so that both directions of dialling are covered.
func TestAMemberAtANewAddressIsConnectedAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "SET", "k", "v")
		all := []*machine{n1, n2, n3}
		for i, m := range all {
			m.kill()
			time.Sleep(3 * time.Second)
			m.move(fmt.Sprint("10.0.0.2", i))
			m.up()
			w.together(2*time.Second, all...)
		}
		// All members have moved. No node is given another's address, and every address in the ring map is stale.
		for _, m := range all {
			m.stop()
		}
		for _, m := range all {
			m.opts.Join, m.opts.Expect = nil, 0
			m.up()
		}
		w.together(5*time.Second, all...)
		c := n3.client(func(o *redis.Options) { o.Addr = n3.opts.Listen })
		want(t, c, "v", "GET", "k")
		if s := fmt.Sprint(do(t, c, "CLUSTER", "SLOTS")); !strings.Contains(s, "10.0.0.20") ||
			strings.Contains(s, "10.0.0.1 ") {
			t.Errorf("clients are told %s", s)
		}
	})
}

// Two members have moved at the same time. The only address that both know is that of the third, which has lost its
// data directory.
func TestMovedMembersReconnectThroughEmptyNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "SET", "k", "v")
		all := []*machine{n1, n2, n3}
		n1.wipe()
		n2.stop()
		n3.stop()
		n2.move("10.0.0.21")
		n3.move("10.0.0.22")
		for _, m := range all {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		n1.ready(20 * time.Second)
		w.together(5*time.Second, all...)
		want(t, n1.client(), "v", "GET", "k")
	})
}

// As in a StatefulSet: one name for all, one for each, and other addresses after each start.
func TestHostNamesAreResolvedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var all []*machine
		publish := func(generation int) {
			var ips []string
			for i, m := range all {
				m.ip = fmt.Sprintf("10.0.%d.%d", generation, i+1)
				ips = append(ips, m.ip)
				w.names.Store(m.name+".shoal", []string{m.ip})
			}
			w.names.Store("shoal", append([]string{"10.0.7.7"}, ips...)) // one that is nobody's
		}
		for i := range 3 {
			all = append(all, w.machine(fmt.Sprint("n", i+1), func(o *node.Options) {
				o.Listen, o.Peer = ":6379", ":16379"
				o.Announce, o.AnnouncePeer = o.Name+".shoal:6379", o.Name+".shoal:16379"
				o.Join, o.Expect = []string{"shoal:16379"}, 3
			}))
		}
		for generation := range 3 {
			publish(generation)
			for _, m := range all {
				if err := m.start(); err != nil {
					t.Fatal(err)
				}
			}
			for _, m := range all {
				m.ready(10 * time.Second)
			}
			w.together(5*time.Second, all...)
			for _, m := range all {
				m.stop()
			}
			if generation == 1 { // one lost its folder, too
				all[1].disk = vfs.NewCrashableMem()
			}
		}
	})
}

func TestDirectoryWithUnrelatedFilesIsNotModified(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1")
		for _, path := range []string{"/data/log/of/somebody", "/data/lost+found"} {
			if err := n1.disk.MkdirAll(path, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		n1.refused("/data", "not empty", "log", "empty directory")
		names, err := n1.disk.List("/data")
		inner, _ := n1.disk.List("/data/log")
		if err != nil || len(names) != 2 || len(inner) != 1 {
			t.Fatalf("the folder holds %v and %v: %v", names, inner, err)
		}
		if err := n1.disk.RemoveAll("/data/log"); err != nil {
			t.Fatal(err)
		}
		n1.up()
	})
}

// The other site is among nobody's seeds, so the wiped nodes know of it only if they listen first.
func TestAWipedSiteDoesNotBootstrapASecondCluster(t *testing.T) {
	inTwoSites(t, func(t *testing.T, x *wan) {
		home := x.sites["eu"]
		for _, m := range home {
			m.wipe()
		}
		time.Sleep(5 * time.Second)
		x.cutOff("eu")
		time.AfterFunc(time.Second, x.net.HealAll) // the first probe comes late
		for _, m := range home {
			m.opts.Join = nil
			bootstrapping("n1", "n2", "n3")(&m.opts)
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		for _, c := range x.clientsIn("eu") {
			wantError(t, c, "LOADING", "SET", "lock", 1, "NX")
		}
	})
}
