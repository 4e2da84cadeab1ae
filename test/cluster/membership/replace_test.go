package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// filled waits until every replica of the machines is in sync, and no node reports a full sync.
func filled(w *World, within time.Duration, machines ...*Machine) {
	w.T.Helper()
	w.InSync(within, machines...)
	w.Eventually(within, "nothing is being filled", func() string {
		for _, m := range machines {
			if left := InfoField(w.T, m.Client(), "ring", "ring_pending_transfers"); left != "0" {
				return fmt.Sprintf("%s: %s transfers are pending", m.Name, left)
			}
		}
		return ""
	})
}

// A node loses its disk, restarts under its name with an empty data directory, replaces its old identity, and takes a
// full sync. Then the others are killed, and it answers every key correctly by itself.
func TestNodeWithLostDiskIsReplacedAndSynced(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		const keys = 300
		for i := range keys {
			Want(t, n1.Client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		Want(t, n1.Client(), 1, "DEL", "k7")
		time.Sleep(10 * time.Second)
		old := n2.Status().ID
		n2.Wipe()
		for i := range 20 {
			Want(t, n1.Client(), "OK", "SET", fmt.Sprint("meanwhile", i), i)
		}
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
		if st := n2.Status(); st.ID == old || st.Members != 3 {
			t.Fatalf("%d members, and the id before and after the loss is %s, %s", st.Members, old, st.ID)
		}
		filled(w, 20*time.Second, n1, n2, n3)
		time.Sleep(6 * time.Second)
		for _, line := range []string{"full sync started", "full sync finished"} {
			if n := strings.Count(w.Logs.String(), line); n != n2.Opts.Threads {
				t.Errorf("%d lines say: %s", n, line)
			}
		}
		n1.Kill()
		n3.Kill()
		time.Sleep(3 * time.Second)
		c := n2.Client()
		for i := range keys {
			if i == 7 {
				Want(t, c, nil, "GET", "k7")
				continue
			}
			Want(t, c, fmt.Sprint(i), "GET", fmt.Sprint("k", i))
		}
		for i := range 20 {
			Want(t, c, fmt.Sprint(i), "GET", fmt.Sprint("meanwhile", i))
		}
	})
}

// A live member cannot be replaced by a node of the same name.
func TestNameOfLiveMemberIsRefused(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, n2, _ := w.Three()
		for machine, through := range map[string]string{"n4": "n1", "n5": "n2"} {
			thief := w.Machine(machine, Joining(through))
			thief.Opts.Name = "n2"
			thief.Refused(`"n2"`, "alive", "another name")
			if n2.Status().Live != 3 {
				t.Fatal("the member is gone after a join through", through)
			}
		}
	})
}

// A member that is only cut off is not replaced, because its address does not refuse connections. Once it does, the
// member can be replaced.
func TestUnreachableMemberIsNotReplaced(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for _, m := range []*Machine{n1, n3} {
			w.Net.CutBoth(n2.IP, m.IP)
		}
		time.Sleep(3 * time.Second)
		thief := w.Machine("n4", Joining("n1"))
		thief.Opts.Name = "n2"
		if err := thief.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-thief.Life.Node.Ready():
			t.Fatal("a member that is cut off was replaced")
		case err := <-thief.Life.Node.Failed():
			t.Fatalf("gives up instead of waiting: %v", err)
		case <-time.After(time.Minute):
		}
		n2.Kill()
		w.Net.HealAll()
		thief.Ready(30 * time.Second)
		w.Together(5*time.Second, n1, n3, thief)
	})
}

// A node that was replaced while it was down exits when it reconnects. It must not answer from its old rows.
func TestReplacedNodeShutsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n2.Kill()
		old := n2.Disk
		n2.Disk = vfs.NewCrashableMem()
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
		n2.Kill()
		n2.Disk = old
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.Life.Node.Failed():
			if !strings.Contains(err.Error(), "no longer a member") {
				t.Fatalf("ends with: %v", err)
			}
		case <-time.After(500 * time.Millisecond): // its replies until then may be stale
			t.Fatal("goes on")
		}
		n2.Stop()
	})
}

// A data directory that was restored from a copy has an old map. It must not tell a node that has since replaced a
// member that it is not a member.
func TestStaleCopyDoesNotExpelMembers(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n3.Kill()
		old := n3.Disk.CrashClone(vfs.CrashCloneCfg{})
		n3.Up()
		w.Together(5*time.Second, n1, n2, n3)
		n2.Wipe()
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
		filled(w, 20*time.Second, n1, n2, n3)
		for _, m := range []*Machine{n1, n2, n3} {
			m.Kill()
		}
		n3.Disk = old
		// Once n3 has noticed that it is stale, it reconnects once per round trip until the test restarts it.
		w.Net.SetLatency(func(_, _ string) time.Duration { return 10 * time.Millisecond })
		n3.Up()
		n2.Up()
		select {
		case err := <-n2.Life.Node.Failed():
			t.Fatalf("ends with: %v", err)
		case <-time.After(10 * time.Second):
		}
		n1.Up()
		n3.EndsWith(node.ErrRolledBack) // the others remember its later boot
		n3.Up()
		w.Together(10*time.Second, n1, n2, n3)
	})
}

// An unreadable store is set aside. The node keeps its identity, and takes a full sync from the others.
func TestCorruptStoreIsRebuiltByFullSync(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for i := range 100 {
			Want(t, n1.Client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		id := n2.Status().ID
		n2.Kill()
		names, err := n2.Disk.List("/data/rows")
		if err != nil {
			t.Fatal(err)
		}
		corrupted := 0
		for _, name := range names {
			if strings.HasPrefix(name, "MANIFEST") || strings.HasSuffix(name, ".sst") {
				overwrite(n2, "/data/rows/"+name)
				corrupted++
			}
		}
		if corrupted == 0 {
			t.Fatalf("nothing to corrupt among %v", names)
		}
		n2.Up()
		w.Together(5*time.Second, n1, n2, n3)
		filled(w, 20*time.Second, n1, n2, n3)
		if st := n2.Status(); st.ID != id || st.FullSync.Finished == 0 {
			t.Fatalf("identity %s, was %s; %d replicas filled", st.ID, id, st.FullSync.Finished)
		}
		n1.Kill()
		n3.Kill()
		time.Sleep(3 * time.Second)
		for i := range 100 {
			Want(t, n2.Client(), fmt.Sprint(i), "GET", fmt.Sprint("k", i))
		}
	})
}

// overwrite replaces the contents of a file.
func overwrite(m *Machine, name string) {
	f, err := m.Disk.Create(name, vfs.WriteCategoryUnspecified)
	if err == nil {
		_, err = f.Write([]byte("not what was written here, but long enough to be looked at by whoever reads it"))
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		m.W.T.Fatal(err)
	}
}
