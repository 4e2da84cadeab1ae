package membership

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// operator sends random, overlapping ring commands to five nodes that have clients.
type operator struct {
	*World
	r     *rand.Rand
	nodes []*Machine
	to    []*redis.Client // one for each
	typed int             // commands that were taken
	left  int             // times that a node left and rejoined with an empty directory
}

// command sends one random command.
func (o *operator) command() {
	at, name := o.r.IntN(len(o.nodes)), o.nodes[o.r.IntN(len(o.nodes))].Name
	words := []any{"RING", "WEIGHT", name, 1 + o.r.IntN(4)}
	switch x := o.r.IntN(10); {
	case x < 4 && o.staying(at) > 3:
		words = []any{"RING", "LEAVE", name}
	case x == 4:
		words = []any{"RING", "CANCEL"}
	case x == 5:
		words = []any{"RING", "ZONE", name, fmt.Sprint("z", o.r.IntN(3))}
	}
	if o.to[at].Do(Background, words...).Err() == nil {
		o.typed++
	}
}

// staying returns the number of members that are not leaving, as a node sees it.
func (o *operator) staying(at int) int {
	text, err := o.to[at].Do(Background, "RING", "STATUS").Text()
	if err != nil {
		return 0
	}
	return o.nodes[at].Status().Members - strings.Count(text, "leaving")
}

// rejoin restarts the nodes that have left, with empty data directories.
func (o *operator) rejoin() {
	for i, m := range o.nodes {
		if m.Life == nil {
			continue
		}
		select {
		case err := <-m.Life.Node.Failed():
			if err == nil || !strings.Contains(err.Error(), "has left the cluster") &&
				!strings.Contains(err.Error(), "no longer a member") {
				o.T.Fatalf("%s ends: %v", m.Name, err)
			}
		default:
			continue
		}
		m.Wipe()
		o.left++
		m.Opts.Join = []string{PeerAddr(o.nodes[(i+1)%len(o.nodes)].Name), PeerAddr(o.nodes[(i+2)%len(o.nodes)].Name)}
		if err := m.Start(); err != nil {
			o.T.Fatal(err)
		}
	}
}

// After twenty commands in a row, some while a node is killed, all nodes are members, are in sync, and have every
// acknowledged write.
func TestTwentyConsecutiveRingCommands(t *testing.T) {
	for _, seed := range Variants([]uint64{0}, 1) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) { twentyCommands(w, seed) })
		})
	}
}

func twentyCommands(w *World, seed uint64) {
	nodes := w.Five()
	o := &operator{World: w, r: rand.New(rand.NewPCG(seed, 9)), nodes: nodes, to: Clients(nodes...)}
	load := StartWriters(w.T, 3, o.nodes...)
	load.Tries(1000) // several nodes may be on their way at a time
	for o.typed < 20 && !w.T.Failed() {
		o.command()
		time.Sleep(time.Duration(100+o.r.IntN(2000)) * time.Millisecond)
		if m := o.nodes[o.r.IntN(len(o.nodes))]; o.r.IntN(4) == 0 && m.Life != nil {
			m.Kill()
			time.Sleep(300 * time.Millisecond)
			if err := m.Start(); err != nil {
				w.T.Fatal(err)
			}
		}
		o.rejoin()
	}
	what := "not looked at"
	for end := time.Now().Add(3 * time.Minute); what != ""; time.Sleep(time.Second) {
		if time.Now().After(end) {
			status, _ := o.to[0].Do(Background, "RING", "STATUS").Text()
			load.Stop()
			w.T.Fatalf("3 minutes after the last command: %s\n%s", what, status)
		}
		o.rejoin()
		what = o.unsettled()
	}
	load.End(o.nodes...)
	w.T.Logf("%d commands, %d times a node left and came again", o.typed, o.left)
}

// unsettled describes why the cluster is not settled, or returns "" if it is.
func (o *operator) unsettled() string {
	epoch := o.nodes[0].Status().Epoch
	for i, m := range o.nodes {
		st := m.Status()
		if st.Live != 5 || st.Members != 5 || st.Epoch != epoch || st.Moving > 0 || st.ReplicasInSync < st.Replicas ||
			st.Retired > 0 ||
			o.staying(i) < 5 {
			return fmt.Sprintf("%s: %d of %d members at epoch %d, %d partitions move, %d former replicas",
				m.Name, st.Live, st.Members, st.Epoch, st.Moving, st.Retired)
		}
	}
	return ""
}

// A map changes only one member. A member that remained marked as leaving without a plan would be removed by any later
// plan.
func TestCancelKeepsAllLeavingMembers(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		c := w.Five()[0].Client()
		Want(t, c, "OK", "RING", "LEAVE", "n4")
		Want(t, c, "OK", "RING", "LEAVE", "n5")
		Want(t, c, "OK", "RING", "CANCEL")
		if status := fmt.Sprint(Do(t, c, "RING", "STATUS")); strings.Contains(status, "leaving") {
			t.Errorf("somebody is still to leave:\n%s", status)
		}
	})
}
