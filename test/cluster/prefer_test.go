package cluster

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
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

func preferenceAt(t *testing.T, m *machine) (p preference) {
	t.Helper()
	if err := json.Unmarshal([]byte(do(t, m.client(), "RING", "STATUS", "JSON").(string)), &p); err != nil {
		t.Fatal(err)
	}
	return p
}

// wantPreferred checks that a node is the first owner of all its partitions or, if name is "", that each node is the
// first owner of a third of them.
func wantPreferred(t *testing.T, asked *machine, name string) {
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
func (w *world) awaitServing(m *machine) {
	w.t.Helper()
	c := m.client()
	w.eventually(30*time.Second, m.name+" serves everything", func() string {
		time.Sleep(200 * time.Millisecond)
		for _, d := range strongStatus(w.t, c).Databases {
			if d.Leader != m.name {
				return fmt.Sprintf("%q leads database %d", d.Leader, d.DB)
			}
		}
		before := infoField(w.t, c, "everything", "operations_forwarded")
		for i := range 64 {
			want(w.t, c, 0, "DEL", fmt.Sprint("absent", i))
		}
		if after := infoField(w.t, c, "everything", "operations_forwarded"); after != before {
			return "it forwards commands"
		}
		return ""
	})
}

func TestNoClientNoticesAChangeOfThePreferredNode(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(mode)
		w.awaitReadiness(n1, n2, n3)
		numbers := startTickets(t, 0, n1, n2, n3)
		popped := meanwhile(n3.client(), "BLPOP", "jobs", 0)
		for _, m := range []*machine{n1, n2} {
			want(t, n3.client(), "OK", "RING", "PREFER", m.name)
			wantPreferred(t, n3, m.name)
			w.awaitServing(m)
		}
		want(t, n3.client(), "OK", "RING", "PREFER", "NONE")
		wantPreferred(t, n3, "")
		do(t, n1.client(), "RPUSH", "jobs", "job")
		wantPrefix(t, popped(), "[jobs job]")
		w.awaitSettled(n1)
		numbers.endWithoutFailure(n2)
		if logs := w.logs.String(); strings.Contains(logs, "moving partitions") || strings.Contains(logs, "full sync") {
			t.Error("data has moved")
		}
	})
}

func TestTransactionsKeepTheirLocksWhenThePreferredNodeChanges(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		w.net.SetLatency(func(string, string) time.Duration { return 3 * time.Millisecond }) // locks last longer
		moveAll(t, []*machine{n1, n2, n3}, func() {
			for i := range 24 {
				time.Sleep(70 * time.Millisecond)
				want(t, n1.client(), "OK", "RING", "PREFER", []string{"n1", "n2", "n3", "NONE"}[i%4])
			}
		})
	})
}

func TestOthersServeWhileThePreferredNodeIsDown(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *world, mode func(*node.Options)) {
		n1, n2, n3 := w.three(mode)
		w.awaitReadiness(n1, n2, n3)
		want(t, n2.client(), "OK", "RING", "PREFER", "n1")
		w.awaitServing(n1)
		load := startWriters(t, 3, n2, n3)
		load.tries(50)
		time.Sleep(time.Second)
		n1.kill()
		time.Sleep(2 * time.Second)
		load.tries(1)
		time.Sleep(2 * time.Second)
		wantPreferred(t, n2, "n1")
		n1.up()
		w.awaitServing(n1)
		load.end(n1, n2, n3)
	})
}

func TestAPreferenceLastsUntilItsNodeLeaves(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		load := startWriters(t, 2, n1, n3)
		want(t, n1.client(), "OK", "RING", "PREFER", "n2")
		n4 := w.machine("n4", joining("n1")).up()
		wantPreferred(t, n4, "n2")
		want(t, n1.client(), "OK", "RING", "WEIGHT", "n2", 2)
		w.awaitSettled(n1)
		wantPreferred(t, n1, "n2")

		load.tries(50)
		n2.wipe()
		n2.up()
		w.awaitSettled(n1)
		wantPreferred(t, n2, "n2")

		plain := n2.client().Conn()
		defer plain.Close()
		want(t, n1.client(), "OK", "RING", "LEAVE", "n2")
		wantError(t, n1.client(), "ERR n2 is being removed, so it cannot be preferred", "RING", "PREFER", "n2")
		// All its keys were coordinated by n2, and still it is not taken for a cluster client.
		for i := 0; n1.status().Members == 4; i++ {
			if err := plain.Exists(background, fmt.Sprint("k", i)).Err(); err != nil {
				if strings.HasPrefix(err.Error(), "MOVED") {
					t.Fatal(err)
				}
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
		w.together(time.Minute, n1, n3, n4)
		wantPreferred(t, n1, "")
		load.end(n1, n3, n4)
	})
}

func TestAPreferredNodeEvictsForAll(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(limited("allkeys-lru"))
		value := strings.Repeat("x", 900)
		for turn, name := range []string{"n1", "n2", "NONE"} {
			want(t, n1.client(), "OK", "RING", "PREFER", name)
			c := n1.client()
			for i := range 400 { // twice what there is room for
				want(t, c, "OK", "SET", fmt.Sprint("key", turn, ":", i), value)
				time.Sleep(5 * time.Millisecond)
			}
			w.below(n1, n2, n3)
			if kept := do(t, c, "DBSIZE").(int64); kept < 100 {
				t.Fatalf("only %d keys are left after RING PREFER %s", kept, name)
			}
		}
	})
}

func TestRingPlanAndStatusShowThePreference(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		c := n1.client()
		says := func(line string, args ...any) {
			t.Helper()
			if text := do(t, c, args...).(string); !strings.Contains(text, line) {
				t.Errorf("%v does not say %q:\n%s", args, line, text)
			}
		}
		says("0 of 48 replicas move", "RING", "PLAN", "PREFER", "n2")
		says("preferred node: none, after: n2; first owners after: n1 of 0, n2 of 16, n3 of 0 partitions\n",
			"RING", "PLAN", "PREFER", "n2")
		wantPreferred(t, n1, "")
		want(t, c, "OK", "RING", "PREFER", "n2")
		says("preferred node: n2, the first owner of 16 of 16 partitions\n", "RING", "STATUS")
		says("preferred node: n2, after: none;", "RING", "PLAN", "LEAVE", "n2")
		wantError(t, c, `ERR no node of this cluster is named "n9"`, "RING", "PREFER", "n9")
		wantError(t, c, "ERR RING PREFER needs the name of a node, or NONE", "RING", "PLAN", "PREFER")
	})
}

func TestAPreferenceNeedsFeatureLevel4(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(atLevel3)
		wantError(t, n1.client(), "ERR a preferred node needs feature level 4, and the cluster is at level 3",
			"RING", "PREFER", "n1")
		wantPreferred(t, n1, "")
	})
}
