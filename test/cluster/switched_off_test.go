package cluster

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
)

func staged(o *node.Options) { o.Staged = true }

// A silent member is removed on the operator's word. It was only cut off, and is turned away when it returns: while its
// partitions are moving, or afterwards.
func TestASwitchedOffMachineIsRemoved(t *testing.T) {
	ways := map[string]func(t *testing.T, w *world, at *machine, old *machine) (others []*machine){
		"forget": func(t *testing.T, _ *world, at, _ *machine) []*machine {
			wantError(t, at.client(), "ERR n3 may only be behind a network partition", "RING", "FORGET", "n3")
			wantError(t, at.client(), "ERR a majority of the nodes remains", "RING", "FORCE", "n3", "SWITCHED-OFF")
			wantError(t, at.client(), "ERR n2 is alive", "RING", "FORGET", "n2", "SWITCHED-OFF")
			want(t, at.client(), "OK", "RING", "FORGET", "n3", "SWITCHED-OFF")
			return nil
		},
		"replace": func(t *testing.T, w *world, at, _ *machine) []*machine {
			n4 := w.machine("n4", joining("n1"), staged).up()
			wantError(t, at.client(), "ERR n3 may only be behind a network partition", "RING", "REPLACE", "n3", "n4")
			want(t, at.client(), "OK", "RING", "REPLACE", "n3", "n4", "SWITCHED-OFF")
			return []*machine{n4}
		},
		"same name": func(t *testing.T, w *world, at, old *machine) []*machine {
			again := w.machine("n4", joining("n1"))
			again.opts.Name = old.name
			if err := again.start(); err != nil {
				t.Fatal(err)
			}
			w.eventually(20*time.Second, "the new node names the command", func() string {
				if why := again.life.node.NotReady(); !strings.Contains(why, "shoal ring forget n3 --switched-off") {
					return "it says: " + why
				}
				return ""
			})
			want(t, at.client(), "OK", "RING", "FORGET", "n3", "SWITCHED-OFF")
			again.ready(30 * time.Second)
			return []*machine{again}
		},
	}
	for name, remove := range ways {
		for when, early := range map[string]bool{"at once": true, "later": false} {
			t.Run(name+", back "+when, func(t *testing.T) {
				mergingAndStrong(t, func(t *testing.T, w *world, strong bool) {
					nodes := w.threeOfMode(strong)
					staying, old := nodes[:2:2], nodes[2]
					load := startWriters(t, 2, staying...)
					load.tries(100)
					time.Sleep(time.Second)
					w.net.Isolate(old.ip)
					time.Sleep(6 * time.Second)
					staying = append(staying, remove(t, w, staying[0], old)...)
					if !early {
						w.awaitSettled(staying[0])
					}
					w.net.HealAll()
					select {
					case err := <-old.life.node.Failed():
						if !node.Removed(err) {
							t.Errorf("the old node ends with: %v", err)
						}
					case <-time.After(time.Minute):
						t.Fatalf("the old node goes on: %s", do(t, staying[0].client(), "RING", "STATUS"))
					}
					old.stop()
					w.awaitSettled(staying[0])
					for _, m := range staying {
						if st := m.status(); st.Members != len(staying) || st.ReplicasInSync != st.Partitions {
							t.Errorf("%s knows %d members, and has %d replicas", m.name, st.Members, st.ReplicasInSync)
						}
					}
					load.end(staying...)
				})
			})
		}
	}
}

func TestAStrongDatabaseRecoversFromSwitchedOffMachines(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := w.threeStandalone()
		w.net.Isolate(nodes[1].ip)
		w.net.Isolate(nodes[2].ip)
		time.Sleep(6 * time.Second)
		c := nodes[0].client()
		wantError(t, c, "ERR no answer from n2, n3", "STRONG", "RECOVER", "ALL")
		plan := do(t, c, "STRONG", "RECOVER", "ALL", "SWITCHED-OFF").(string)
		if !strings.Contains(plan, "RING FORCE n2 n3") {
			t.Errorf("the plan is: %s", plan)
		}
	})
}

func TestAReplacementIsRepeatedForAMachineThatTurnsOutToBeOff(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, n3 := w.three()
		w.machine("n4", joining("n1"), staged).up()
		time.Sleep(time.Second)
		want(t, n1.client(), "OK", "RING", "REPLACE", "n3", "n4")
		w.net.Isolate(n3.ip)
		time.Sleep(10 * time.Second)
		wantText(t, n1.client(), "shoal ring forget n3 --switched-off", "RING", "STATUS")
		wantText(t, n1.client(), "silent_leaving:1", "RING", "PROGRESS")
		wantError(t, n1.client(), "ERR n3 is already leaving, but does not answer", "RING", "REPLACE", "n3", "n4")
		want(t, n1.client(), "OK", "RING", "REPLACE", "n3", "n4", "SWITCHED-OFF")
		w.awaitSettled(n1)
		if members := n1.status().Members; members != 3 {
			t.Errorf("the cluster has %d members", members)
		}
		n3.stop()
	})
}

func TestForceWarnsOfSilentNodesUnlessTheyAreVouchedFor(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n2.stop()
		w.net.Isolate(n3.ip)
		time.Sleep(6 * time.Second)
		c := n1.client(patient)
		const warning = "warning: no answer from n3, which"
		wantText(t, c, warning, "RING", "PLAN", "FORCE", "n2", "n3")
		plan := do(t, c, "RING", "PLAN", "FORCE", "n2", "n3", "SWITCHED-OFF").(string)
		if strings.Contains(plan, "warning") {
			t.Errorf("the plan is: %s", plan)
		}
		wantText(t, c, warning, "RING", "FORCE", "n2", "n3")
		<-n1.life.node.Failed()
		n1.stop()
	})
}
