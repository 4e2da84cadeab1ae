package membership

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// preference is what RING STATUS JSON says about first owners.
type preference struct {
	Preferred string `json:"preferred_node"`
	Nodes     []struct {
		Name       string
		Partitions int
		FirstOwned int `json:"first_owned"`
	}
}

func preferenceAt(t *testing.T, m *Machine) (p preference) {
	t.Helper()
	if err := json.Unmarshal([]byte(Do(t, m.Client(), "RING", "STATUS", "JSON").(string)), &p); err != nil {
		t.Fatal(err)
	}
	return p
}

// wantPreferred checks that a node is the first owner of all its partitions or, if name is "", that each node is the
// first owner of a third of them.
func wantPreferred(t *testing.T, asked *Machine, name string) {
	t.Helper()
	p := preferenceAt(t, asked)
	if p.Preferred != name {
		t.Fatalf("%q is preferred, want %q", p.Preferred, name)
	}
	for _, x := range p.Nodes {
		uneven := x.FirstOwned < x.Partitions/3 || x.FirstOwned > (x.Partitions+2)/3
		if x.Name == name && x.FirstOwned != x.Partitions || name == "" && uneven {
			t.Fatalf("%s is the first owner of %d of its %d partitions", x.Name, x.FirstOwned, x.Partitions)
		}
	}
}

// awaitServing waits until a node runs all writes of its clients itself, and leads all strong databases.
func awaitServing(w *World, m *Machine) {
	w.T.Helper()
	c := m.Client()
	w.Eventually(30*time.Second, m.Name+" serves everything", func() string {
		time.Sleep(200 * time.Millisecond)
		for _, d := range StrongStatus(w.T, c).Databases {
			if d.Leader != m.Name {
				return fmt.Sprintf("%q leads database %d", d.Leader, d.DB)
			}
		}
		before := InfoField(w.T, c, "everything", "operations_forwarded")
		for i := range 64 {
			Want(w.T, c, 0, "DEL", fmt.Sprint("absent", i))
		}
		if after := InfoField(w.T, c, "everything", "operations_forwarded"); after != before {
			return "it forwards commands"
		}
		return ""
	})
}

func TestNoClientNoticesAChangeOfThePreferredNode(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		numbers := StartTickets(t, 0, n1, n2, n3)
		patient := func(o *redis.Options) { o.ReadTimeout = 2 * time.Minute } // it outlasts the waits below
		popped := Meanwhile(n3.Client(patient), "BLPOP", "jobs", 0)
		for _, m := range []*Machine{n1, n2} {
			Want(t, n3.Client(), "OK", "RING", "PREFER", m.Name)
			wantPreferred(t, n3, m.Name)
			awaitServing(w, m)
		}
		Want(t, n3.Client(), "OK", "RING", "PREFER", "NONE")
		wantPreferred(t, n3, "")
		Do(t, n1.Client(), "RPUSH", "jobs", "job")
		pushed := time.Now()
		WantPrefix(t, popped(), "[jobs job]")
		if took := time.Since(pushed); took > time.Second {
			t.Errorf("the blocked client is served %v after the push", took)
		}
		w.AwaitSettled(n1)
		numbers.EndWithoutFailure(n2)
		if logs := w.Logs.String(); strings.Contains(logs, "moving partitions") || strings.Contains(logs, "full sync") {
			t.Error("data has moved")
		}
	})
}

func TestTransactionsKeepTheirLocksWhenThePreferredNodeChanges(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.Net.SetLatency(func(string, string) time.Duration { return 3 * time.Millisecond }) // locks last longer
		moveAll(t, []*Machine{n1, n2, n3}, func() {
			for i := range 24 {
				time.Sleep(70 * time.Millisecond)
				Want(t, n1.Client(), "OK", "RING", "PREFER", []string{"n1", "n2", "n3", "NONE"}[i%4])
			}
		})
	})
}

func TestOthersServeWhileThePreferredNodeIsDown(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		Want(t, n2.Client(), "OK", "RING", "PREFER", "n1")
		awaitServing(w, n1)
		load := StartWriters(t, 3, n2, n3)
		load.Tries(50)
		time.Sleep(time.Second)
		n1.Kill()
		time.Sleep(2 * time.Second)
		load.Tries(1)
		time.Sleep(2 * time.Second)
		wantPreferred(t, n2, "n1")
		n1.Up()
		awaitServing(w, n1)
		load.End(n1, n2, n3)
	})
}

func TestAPreferenceLastsUntilItsNodeLeaves(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		load := StartWriters(t, 2, n1, n3)
		Want(t, n1.Client(), "OK", "RING", "PREFER", "n2")
		n4 := w.Machine("n4", Joining("n1")).Up()
		wantPreferred(t, n4, "n2")
		Want(t, n1.Client(), "OK", "RING", "WEIGHT", "n2", 2)
		w.AwaitSettled(n1)
		wantPreferred(t, n1, "n2")

		load.Tries(50)
		n2.Wipe()
		n2.Up()
		w.AwaitSettled(n1)
		wantPreferred(t, n2, "n2")

		plain := n2.Client().Conn()
		defer plain.Close()
		Want(t, n1.Client(), "OK", "RING", "LEAVE", "n2")
		WantError(t, n1.Client(), "ERR n2 is being removed, so it cannot be preferred", "RING", "PREFER", "n2")
		// All its keys were coordinated by n2, and still it is not taken for a cluster client.
		for i := 0; n1.Status().Members == 4; i++ {
			if err := plain.Exists(Background, fmt.Sprint("k", i)).Err(); err != nil {
				if strings.HasPrefix(err.Error(), "MOVED") {
					t.Fatal(err)
				}
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
		w.Together(time.Minute, n1, n3, n4)
		wantPreferred(t, n1, "")
		load.End(n1, n3, n4)
	})
}

func TestAPreferredNodeEvictsForAll(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Limited("allkeys-lru"))
		value := strings.Repeat("x", 900)
		for turn, name := range []string{"n1", "n2", "NONE"} {
			Want(t, n1.Client(), "OK", "RING", "PREFER", name)
			c := n1.Client()
			for i := range 400 { // twice what there is room for
				Want(t, c, "OK", "SET", fmt.Sprint("key", turn, ":", i), value)
				time.Sleep(5 * time.Millisecond)
			}
			w.Below(n1, n2, n3)
			if kept := Do(t, c, "DBSIZE").(int64); kept < 100 {
				t.Fatalf("only %d keys are left after RING PREFER %s", kept, name)
			}
		}
	})
}

func TestRingPlanAndStatusShowThePreference(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		says := func(line string, args ...any) {
			t.Helper()
			if text := Do(t, c, args...).(string); !strings.Contains(text, line) {
				t.Errorf("%v does not say %q:\n%s", args, line, text)
			}
		}
		says("0 of 48 replicas move", "RING", "PLAN", "PREFER", "n2")
		says("preferred node: none, after: n2; first owners after: n1 of 0, n2 of 16, n3 of 0 partitions\n",
			"RING", "PLAN", "PREFER", "n2")
		wantPreferred(t, n1, "")
		Want(t, c, "OK", "RING", "PREFER", "n2")
		says("preferred node: n2, the first owner of 16 of 16 partitions\n", "RING", "STATUS")
		says("preferred node: n2, after: none;", "RING", "PLAN", "LEAVE", "n2")
		WantError(t, c, `ERR no node of this cluster is named "n9"`, "RING", "PREFER", "n9")
		WantError(t, c, "ERR RING PREFER needs the name of a node, or NONE", "RING", "PLAN", "PREFER")
	})
}

func TestAPreferenceNeedsFeatureLevel4(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(atLevel3)
		WantError(t, n1.Client(), "ERR a preferred node needs feature level 4, and the cluster is at level 3",
			"RING", "PREFER", "n1")
		wantPreferred(t, n1, "")
	})
}
