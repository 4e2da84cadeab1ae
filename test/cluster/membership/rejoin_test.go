package membership

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// These tests restart nodes as systemd or Kubernetes do: always with the same command line, whatever has happened to
// their data directories and to the other nodes.

// waits checks that the node answers LOADING with the given text, and keeps doing so for a while.
func waits(m *Machine, words ...string) {
	m.W.T.Helper()
	for range 20 {
		time.Sleep(time.Second)
		WantError(m.W.T, m.Client(), "LOADING ", "GET", "k")
	}
	err := m.Client().Do(Background, "GET", "k").Err()
	for _, x := range words {
		if !strings.Contains(err.Error(), x) {
			m.W.T.Fatalf("%s answers %q, which does not say %q", m.Name, err, x)
		}
	}
}

// restartsEmpty waits until the node gives up its identity, and starts it again, as cmd/shoal does.
func restartsEmpty(m *Machine) *Machine {
	m.W.T.Helper()
	select {
	case err := <-m.Life.Node.Failed():
		if !errors.Is(err, node.ErrReset) {
			m.W.T.Fatalf("%s ends with: %v", m.Name, err)
		}
	case <-time.After(20 * time.Second):
		m.W.T.Fatalf("%s does not start over", m.Name)
	}
	m.Stop()
	return m.Up()
}

func TestWipedNodeNeverBootstrapsSecondCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		for _, m := range []*Machine{n1, n2, n3} {
			m.Wipe()
			for _, x := range []*Machine{n1, n2, n3} {
				if x != m {
					w.Net.CutBoth(m.IP, x.IP)
				}
			}
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			waits(m, "waiting for all 3 nodes", ": 1 ")
			w.Net.HealAll()
			m.Ready(10 * time.Second)
			w.Together(5*time.Second, n1, n2, n3)
			filled(w, 20*time.Second, n1, n2, n3)
		}
		for _, c := range Clients(n1, n2, n3) {
			Want(t, c, "v", "GET", "k")
		}
	})
}

func TestTwoOfThreeNodesDoNotBootstrap(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Bootstrapping("n1", "n2", "n3")
		n1, n2, n3 := w.Machine("n1", all), w.Machine("n2", all), w.Machine("n3", all)
		for _, m := range []*Machine{n1, n2} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		waits(n1, ": 2 ", "(n1, n2)", "10.0.0.3:16379")
		n3.Up()
		w.Together(5*time.Second, n1, n2, n3)
	})
}

// The machines go down when the map is on their disks, and their replicas may not be.
func TestClusterSurvivesPowerLossDuringBootstrap(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Bootstrapping("n1", "n2", "n3")
		machines := []*Machine{w.Machine("n1", all), w.Machine("n2", all), w.Machine("n3", all)}
		start := func() {
			for _, m := range machines {
				if err := m.Start(); err != nil {
					t.Fatal(err)
				}
			}
		}
		start()
		for _, m := range machines {
			m.Ready(10 * time.Second)
		}
		PowerCut(0, machines...)
		start()
		w.Together(5*time.Second, machines...)
		filled(w, 20*time.Second, machines...)
		Want(t, machines[0].Client(), "OK", "SET", "k", "v")
		Want(t, machines[2].Client(), "v", "GET", "k")
	})
}

// A cluster was bootstrapped by a single node, which has lost its data directory. That node's command line names no
// peer.
func TestWipedSeedNodeRejoinsItsCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		n2, n3 := w.Machine("n2", Joining("n1")).Up(), w.Machine("n3", Joining("n1")).Up()
		// n3 may find n2 awaiting promotion, and asks again only after a sync interval.
		w.Together(10*time.Second, n1, n2, n3)
		Do(t, n1.Client(), "SET", "k", "v")

		n1.Wipe()
		n1.Up() // it hears from the others before it bootstraps
		w.Together(5*time.Second, n1, n2, n3)
		filled(w, 20*time.Second, n1, n2, n3)
		Want(t, n1.Client(), "v", "GET", "k")

		cut := func() {
			n1.Wipe()
			w.Net.CutBoth(n1.IP, n2.IP)
			w.Net.CutBoth(n1.IP, n3.IP)
			n1.Up() // a cluster of its own
		}
		cut()
		w.Net.HealAll()
		restartsEmpty(n1)
		w.Together(5*time.Second, n1, n2, n3)
		filled(w, 20*time.Second, n1, n2, n3)
		Want(t, n1.Client(), "v", "GET", "k")

		cut()
		Want(t, n1.Client(), "OK", "SET", "of its own", 1)
		w.Net.HealAll()
		w.Eventually(5*time.Second, "n1 takes no more writes", func() string {
			if err := n1.Client().Do(Background, "SET", "x", 1).Err(); err == nil ||
				!strings.HasPrefix(err.Error(), "CLUSTERDOWN this node bootstrapped a cluster of its own") {
				return fmt.Sprint(err)
			}
			return ""
		})
		WantError(t, n1.Client(), "CLUSTERDOWN ", "GET", "k")
		if got := InfoField(t, n1.Client(), "ring", "ring_displaced"); got != "1" {
			t.Errorf("ring_displaced:%s", got)
		}
		if !strings.Contains(w.Logs.String(), "refusing all operations") {
			t.Error("the log does not say so")
		}
	})
}

// A wiped node has learned that the cluster lists it, but too few members are up to admit it. It remembers that, even
// when it is alone later.
func TestKnownMemberNeverBootstrapsAgain(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		n2, n3 := w.Machine("n2", Joining("n1")).Up(), w.Machine("n3", Joining("n1")).Up()
		w.Together(10*time.Second, n1, n2, n3)
		n3.Stop()
		n1.Wipe()
		if err := n1.Start(); err != nil {
			t.Fatal(err)
		}
		waits(n1, "majority")
		n1.Kill()
		n2.Stop()
		if err := n1.Start(); err != nil {
			t.Fatal(err)
		}
		waits(n1, "waiting for a cluster to join: no ", "answers")
		n2.Up()
		n3.Up()
		n1.Ready(10 * time.Second)
		w.Together(5*time.Second, n1, n2, n3)
	})
}

func TestJoinWithDataDirectoryOfAnotherCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		n2 := w.Machine("n2").Up()
		Do(t, n2.Client(), "SET", "k", "v")
		n2.Stop()
		Joining("n1")(&n2.Opts)
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.Life.Node.Failed():
			if s := err.Error(); !strings.Contains(s, "only member of its own cluster") ||
				!strings.Contains(s, "1 keys") {
				t.Fatalf("ends with %q", s)
			}
		case <-time.After(5 * time.Second):
			t.Fatal("stays alone without a word")
		}
		n2.Stop()
		n2.Disk = vfs.NewCrashableMem()
		n2.Opts.Join = nil
		n2.Up().Stop() // it holds nothing this time
		Joining("n1")(&n2.Opts)
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		restartsEmpty(n2)
		w.Together(5*time.Second, n1, n2)
	})
}

func TestOperatorBootstrapsCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Joining("n1", "n2", "n3")
		n1, n2, n3 := w.Machine("n1", all), w.Machine("n2", all), w.Machine("n3", all)
		for _, m := range []*Machine{n1, n2} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		waits(n1, "shoal init", "n1, n2")
		tell := func(m *Machine) ([]string, error) {
			host := w.Net.Host(Inside)
			return node.Bootstrap(t.Context(), PeerAddr(m.Name), n1.Opts.Secret, node.TLS{},
				node.World{Dial: host.Dial, Random: Random})
		}
		names, err := tell(n2)
		if err != nil || fmt.Sprint(names) != "[n1 n2]" {
			t.Fatalf("founded %v, %v", names, err)
		}
		n1.Ready(5 * time.Second)
		n3.Up()
		w.Together(5*time.Second, n1, n2, n3)
		if _, err := tell(n1); err == nil || !strings.Contains(err.Error(), "member of a cluster already") {
			t.Fatalf("founds another one: %v", err)
		}
	})
}

// move gives a machine another address.
func move(m *Machine, ip string) {
	m.IP = ip
	m.Opts.Listen, m.Opts.Peer = ip+":6379", ip+":16379"
}

// Each member moves once, so that both directions of dialling are covered.
func TestAMemberAtANewAddressIsConnectedAtOnce(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		all := []*Machine{n1, n2, n3}
		for i, m := range all {
			m.Kill()
			time.Sleep(3 * time.Second)
			move(m, fmt.Sprint("10.0.0.2", i))
			m.Up()
			w.Together(2*time.Second, all...)
		}
		// All members have moved. No node is given another's address, and every address in the ring map is stale.
		for _, m := range all {
			m.Stop()
		}
		for _, m := range all {
			m.Opts.Join, m.Opts.Expect = nil, 0
			m.Up()
		}
		w.Together(5*time.Second, all...)
		c := n3.Client(func(o *redis.Options) { o.Addr = n3.Opts.Listen })
		Want(t, c, "v", "GET", "k")
		if s := fmt.Sprint(Do(t, c, "CLUSTER", "SLOTS")); !strings.Contains(s, "10.0.0.20") ||
			strings.Contains(s, "10.0.0.1 ") {
			t.Errorf("clients are told %s", s)
		}
	})
}

// Two members have moved at the same time. The only address that both know is that of the third, which has lost its
// data directory.
func TestMovedMembersReconnectThroughEmptyNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		all := []*Machine{n1, n2, n3}
		n1.Wipe()
		n2.Stop()
		n3.Stop()
		move(n2, "10.0.0.21")
		move(n3, "10.0.0.22")
		for _, m := range all {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		n1.Ready(20 * time.Second)
		w.Together(5*time.Second, all...)
		Want(t, n1.Client(), "v", "GET", "k")
	})
}

// As in a StatefulSet: one name for all, one for each, and other addresses after each start.
func TestHostNamesAreResolvedAgain(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		var all []*Machine
		publish := func(generation int) {
			var ips []string
			for i, m := range all {
				m.IP = fmt.Sprintf("10.0.%d.%d", generation, i+1)
				ips = append(ips, m.IP)
				w.Names.Store(m.Name+".shoal", []string{m.IP})
			}
			w.Names.Store("shoal", append([]string{"10.0.7.7"}, ips...)) // one that is nobody's
		}
		for i := range 3 {
			all = append(all, w.Machine(fmt.Sprint("n", i+1), func(o *node.Options) {
				o.Listen, o.Peer = ":6379", ":16379"
				o.Announce, o.AnnouncePeer = o.Name+".shoal:6379", o.Name+".shoal:16379"
				o.Join, o.Expect = []string{"shoal:16379"}, 3
			}))
		}
		for generation := range 3 {
			publish(generation)
			for _, m := range all {
				if err := m.Start(); err != nil {
					t.Fatal(err)
				}
			}
			for _, m := range all {
				m.Ready(10 * time.Second)
			}
			w.Together(5*time.Second, all...)
			for _, m := range all {
				m.Stop()
			}
			if generation == 1 { // one lost its folder, too
				all[1].Disk = vfs.NewCrashableMem()
			}
		}
	})
}

func TestDirectoryWithUnrelatedFilesIsNotModified(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1")
		for _, path := range []string{"/data/log/of/somebody", "/data/lost+found"} {
			if err := n1.Disk.MkdirAll(path, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		n1.Refused("/data", "not empty", "log", "empty directory")
		names, err := n1.Disk.List("/data")
		inner, _ := n1.Disk.List("/data/log")
		if err != nil || len(names) != 2 || len(inner) != 1 {
			t.Fatalf("the folder holds %v and %v: %v", names, inner, err)
		}
		if err := n1.Disk.RemoveAll("/data/log"); err != nil {
			t.Fatal(err)
		}
		n1.Up()
	})
}

// The other site is among nobody's seeds, so the wiped nodes know of it only if they listen first.
func TestAWipedSiteDoesNotBootstrapASecondCluster(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		home := x.Sites["eu"]
		for _, m := range home {
			m.Wipe()
		}
		time.Sleep(5 * time.Second)
		x.CutOff("eu")
		time.AfterFunc(time.Second, x.Net.HealAll) // the first probe comes late
		for _, m := range home {
			m.Opts.Join = nil
			Bootstrapping("n1", "n2", "n3")(&m.Opts)
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		for _, c := range x.ClientsIn("eu") {
			WantError(t, c, "LOADING", "SET", "lock", 1, "NX")
		}
	})
}
