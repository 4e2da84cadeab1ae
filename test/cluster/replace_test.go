package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
)

// wipe kills the node and empties its disk.
func (m *machine) wipe() {
	m.kill()
	m.disk = vfs.NewCrashableMem()
}

// filled waits until every replica of the machines is in sync, and no node reports a full sync.
func (w *world) filled(within time.Duration, machines ...*machine) {
	w.t.Helper()
	w.inSync(within, machines...)
	w.eventually(within, "nothing is being filled", func() string {
		for _, m := range machines {
			if left := infoField(w.t, m.client(), "ring", "ring_pending_transfers"); left != "0" {
				return fmt.Sprintf("%s: %s transfers are pending", m.name, left)
			}
		}
		return ""
	})
}

// A node loses its disk, restarts under its name with an empty data directory, replaces its old identity, and takes a
// full sync. Then the others are killed, and it answers every key correctly by itself.
func TestNodeWithLostDiskIsReplacedAndSynced(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		const keys = 300
		for i := range keys {
			want(t, n1.client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		want(t, n1.client(), 1, "DEL", "k7")
		time.Sleep(10 * time.Second)
		old := n2.status().ID
		n2.wipe()
		for i := range 20 {
			want(t, n1.client(), "OK", "SET", fmt.Sprint("meanwhile", i), i)
		}
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
		if st := n2.status(); st.ID == old || st.Members != 3 {
			t.Fatalf("%d members, and the id before and after the loss is %s, %s", st.Members, old, st.ID)
		}
		w.filled(20*time.Second, n1, n2, n3)
		time.Sleep(6 * time.Second)
		for _, line := range []string{"full sync started", "full sync finished"} {
			if n := strings.Count(w.logs.String(), line); n != n2.opts.Threads {
				t.Errorf("%d lines say: %s", n, line)
			}
		}
		n1.kill()
		n3.kill()
		time.Sleep(3 * time.Second)
		c := n2.client()
		for i := range keys {
			if i == 7 {
				want(t, c, nil, "GET", "k7")
				continue
			}
			want(t, c, fmt.Sprint(i), "GET", fmt.Sprint("k", i))
		}
		for i := range 20 {
			want(t, c, fmt.Sprint(i), "GET", fmt.Sprint("meanwhile", i))
		}
	})
}

// A live member cannot be replaced by a node of the same name.
func TestNameOfLiveMemberIsRefused(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		_, n2, _ := w.three()
		for machine, through := range map[string]string{"n4": "n1", "n5": "n2"} {
			thief := w.machine(machine, joining(through))
			thief.opts.Name = "n2"
			thief.refused(`"n2"`, "alive", "another name")
			if n2.status().Live != 3 {
				t.Fatal("the member is gone after a join through", through)
			}
		}
	})
}

// A member that is only cut off is not replaced, because its address does not refuse connections. Once it does, the
// member can be replaced.
func TestUnreachableMemberIsNotReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		for _, m := range []*machine{n1, n3} {
			w.net.CutBoth(n2.ip, m.ip)
		}
		time.Sleep(3 * time.Second)
		thief := w.machine("n4", joining("n1"))
		thief.opts.Name = "n2"
		if err := thief.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-thief.life.node.Ready():
			t.Fatal("a member that is cut off was replaced")
		case err := <-thief.life.node.Failed():
			t.Fatalf("gives up instead of waiting: %v", err)
		case <-time.After(time.Minute):
		}
		n2.kill()
		w.net.HealAll()
		thief.ready(30 * time.Second)
		w.together(5*time.Second, n1, n3, thief)
	})
}

// A node that was replaced while it was down exits when it reconnects. It must not answer from its old rows.
func TestReplacedNodeShutsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n2.kill()
		old := n2.disk
		n2.disk = vfs.NewCrashableMem()
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
		n2.kill()
		n2.disk = old
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-n2.life.node.Failed():
			if !strings.Contains(err.Error(), "no longer a member") {
				t.Fatalf("ends with: %v", err)
			}
		case <-time.After(500 * time.Millisecond): // its replies until then may be stale
			t.Fatal("goes on")
		}
		n2.stop()
	})
}

// A data directory that was restored from a copy has an old map. It must not tell a node that has since replaced a
// member that it is not a member.
func TestStaleCopyDoesNotExpelMembers(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n3.kill()
		old := n3.disk.CrashClone(vfs.CrashCloneCfg{})
		n3.up()
		w.together(5*time.Second, n1, n2, n3)
		n2.wipe()
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
		w.filled(20*time.Second, n1, n2, n3)
		for _, m := range []*machine{n1, n2, n3} {
			m.kill()
		}
		n3.disk = old
		n3.up()
		n2.up()
		select {
		case err := <-n2.life.node.Failed():
			t.Fatalf("ends with: %v", err)
		case <-time.After(10 * time.Second):
		}
		n1.up()
		n3.endsWith(node.ErrRolledBack) // n1 remembers its later boot
		n3.up()
		w.together(10*time.Second, n1, n2, n3)
	})
}

// An unreadable store is set aside. The node keeps its identity, and takes a full sync from the others.
func TestCorruptStoreIsRebuiltByFullSync(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		for i := range 100 {
			want(t, n1.client(), "OK", "SET", fmt.Sprint("k", i), i)
		}
		id := n2.status().ID
		n2.kill()
		names, err := n2.disk.List("/data/rows")
		if err != nil {
			t.Fatal(err)
		}
		corrupted := 0
		for _, name := range names {
			if strings.HasPrefix(name, "MANIFEST") || strings.HasSuffix(name, ".sst") {
				n2.overwrite("/data/rows/" + name)
				corrupted++
			}
		}
		if corrupted == 0 {
			t.Fatalf("nothing to corrupt among %v", names)
		}
		n2.up()
		w.together(5*time.Second, n1, n2, n3)
		w.filled(20*time.Second, n1, n2, n3)
		if st := n2.status(); st.ID != id || st.FullSync.Finished == 0 {
			t.Fatalf("identity %s, was %s; %d replicas filled", st.ID, id, st.FullSync.Finished)
		}
		n1.kill()
		n3.kill()
		time.Sleep(3 * time.Second)
		for i := range 100 {
			want(t, n2.client(), fmt.Sprint(i), "GET", fmt.Sprint("k", i))
		}
	})
}

// overwrite replaces the contents of a file.
func (m *machine) overwrite(name string) {
	f, err := m.disk.Create(name, vfs.WriteCategoryUnspecified)
	if err == nil {
		_, err = f.Write([]byte("not what was written here, but long enough to be looked at by whoever reads it"))
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		m.w.t.Fatal(err)
	}
}
