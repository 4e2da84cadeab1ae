package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestSingleNodeBootstrapsAndServes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		c := w.Machine("n1").Up().Client()
		Want(t, c, "OK", "SET", "k", "v")
		Want(t, c, "v", "GET", "k")
		Want(t, c, 1, "DBSIZE")
	})
}

func TestThreeNodesFindEachOther(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		for _, c := range Clients(w.Three()) {
			info := Do(t, c, "CLUSTER", "INFO").(string)
			for _, line := range []string{"cluster_state:ok", "cluster_known_nodes:3", "cluster_size:3"} {
				if !strings.Contains(info, line+"\r\n") {
					t.Errorf("CLUSTER INFO lacks %s:\n%s", line, info)
				}
			}
			for name, value := range map[string]string{
				"ring_members": "3", "ring_live": "3", "ring_epoch": "1", "ring_partitions": "16",
				"ring_pending_transfers": "0",
			} {
				if got := InfoField(t, c, "ring", name); got != value {
					t.Errorf("%s is %s, want %s", name, got, value)
				}
			}
		}
	})
}

// With as many partitions as a real cluster has.
func TestFourNodesThatStartAtOnceJoinOneAfterTheOther(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		full := func(o *node.Options) { o.Partitions = 0 }
		machines := []*Machine{w.Machine("n1", full).Up()}
		for i := 2; i <= 4; i++ {
			m := w.Machine(fmt.Sprint("n", i), full, Joining("n1"))
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			machines = append(machines, m)
		}
		for _, m := range machines {
			m.Ready(30 * time.Second)
		}
		w.Together(20*time.Second, machines...)
		w.Settled(20*time.Second, machines...)
		for _, m := range machines {
			if st := m.Status(); st.Partitions != 256 || st.Replicas != 192 {
				t.Errorf("%s has %d replicas of %d partitions", m.Name, st.Replicas, st.Partitions)
			}
		}
	})
}

func TestAJoiningNodeMayStartBeforeTheClusterExists(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n2 := w.Machine("n2", Joining("n1"))
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		WantError(t, n2.Client(), "LOADING ", "PING")
		WantError(t, n2.Client(), "LOADING ", "GET", "k")
		WantError(t, n2.Client(), "LOADING ", "DBSIZE")
		time.Sleep(time.Minute)
		n1 := w.Machine("n1").Up()
		n2.Ready(10 * time.Second)
		w.Together(5*time.Second, n1, n2)
		Want(t, n2.Client(), "PONG", "PING")
	})
}

func TestDataDirectoryKeepsItsNodeName(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, n2, _ := w.Three()
		n2.Stop()
		n2.Opts.Name = "other"
		n2.Refused(`"n2"`, `"other"`)
	})
}

func TestNIsFixedAtBootstrap(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		five := func(o *node.Options) { o.N = 5 }
		w.Machine("n4", Joining("n1"), five).Refused("N=3", "N=5")
		n1.Stop()
		n1.Opts.N = 5
		n1.Refused("N=3", "N=5")
	})
}

func TestASmallNIsKept(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		one := func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 }
		n1, n2, _ := w.Three(one)
		Do(t, n1.Client(), "SET", "k", "v")
		Want(t, n2.Client(), "v", "GET", "k")
		if keys := copies(w); keys != 1 {
			t.Errorf("%d copies with N=1", keys)
		}
	})
}

// copies returns the total number of rows on all nodes.
func copies(w *World) (rows int64) {
	for _, m := range w.All {
		rows += m.Status().OwnKeys
	}
	return rows
}

// neverJoins starts a node, and checks for a while that it does not become a member.
func neverJoins(m *Machine) {
	m.W.T.Helper()
	if err := m.Start(); err != nil {
		m.W.T.Fatal(err)
	}
	select {
	case <-m.Life.Node.Ready():
		m.W.T.Errorf("%s was let in", m.Name)
	case <-m.Life.Node.Failed():
	case <-time.After(30 * time.Second):
	}
}

func TestWrongSecretIsRejected(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		neverJoins(w.Machine("n2", Joining("n1"), func(o *node.Options) { o.Secret = []byte("a guess") }))
		neverJoins(w.Machine("n3", Joining("n1"), func(o *node.Options) { o.Secret = nil }))
		if st := n1.Status(); st.Members != 1 {
			t.Errorf("%d members", st.Members)
		}
	})
}

func TestARestartNeedsNoJoinAddress(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		all := []*Machine{n1, n2, n3}
		for _, m := range all {
			m.Stop()
			m.Opts.Join = nil
		}
		for _, m := range all {
			m.Up()
		}
		w.Together(15*time.Second, all...)
		for _, c := range Clients(all...) {
			Want(t, c, "v", "GET", "k")
		}
	})
}

// A data directory that holds data, but no identity or ring map, is not treated as empty.
func TestDataDirectoryWithoutIdentityOrMapIsRefused(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		Do(t, n1.Client(), "SET", "k", "v")
		n1.Stop()
		lose := func(names ...string) func() {
			var back []func() error
			for _, name := range names {
				path := fmt.Sprintf("/data/meta/%x.meta", name)
				if err := n1.Disk.Rename(path, path+"x"); err != nil {
					t.Fatal(err)
				}
				back = append(back, func() error { return n1.Disk.Rename(path+"x", path) })
			}
			return func() {
				for _, f := range back {
					if err := f(); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		for _, x := range []struct {
			names []string
			says  string
		}{
			{[]string{"map"}, "the ring map is lost"},
			{[]string{"identity"}, "the identity is lost"},
			{[]string{"identity", "map"}, "the identity is lost"},
		} {
			restore := lose(x.names...)
			n1.Refused("/data", x.says, "--join")
			restore()
		}
		Want(t, n1.Up().Client(), "v", "GET", "k")
	})
}

func TestAWrongAddressOfAMemberIsRefused(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		for _, wrong := range []string{"n1", ":16379", "n1:", "http://n1:1"} {
			m := w.Machine("n2", func(o *node.Options) { o.Join = []string{wrong} })
			m.Refused("want host:peerport", wrong)
		}
	})
}
