package membership

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// A silent member is removed on the operator's word. It was only cut off, and is turned away when it returns: while its
// partitions are moving, or afterwards.
func TestASwitchedOffMachineIsRemoved(t *testing.T) {
	ways := map[string]func(t *testing.T, w *World, at *Machine, old *Machine) (others []*Machine){
		"forget": func(t *testing.T, _ *World, at, _ *Machine) []*Machine {
			WantError(t, at.Client(), "ERR n3 may only be behind a network partition", "RING", "FORGET", "n3")
			WantError(t, at.Client(), "ERR a majority of the nodes remains", "RING", "FORCE", "n3", "SWITCHED-OFF")
			WantError(t, at.Client(), "ERR n2 is alive", "RING", "FORGET", "n2", "SWITCHED-OFF")
			Want(t, at.Client(), "OK", "RING", "FORGET", "n3", "SWITCHED-OFF")
			return nil
		},
		"replace": func(t *testing.T, w *World, at, _ *Machine) []*Machine {
			n4 := w.Machine("n4", Joining("n1"), Staged).Up()
			WantError(t, at.Client(), "ERR n3 may only be behind a network partition", "RING", "REPLACE", "n3", "n4")
			Want(t, at.Client(), "OK", "RING", "REPLACE", "n3", "n4", "SWITCHED-OFF")
			return []*Machine{n4}
		},
		"same name": func(t *testing.T, w *World, at, old *Machine) []*Machine {
			again := w.Machine("n4", Joining("n1"))
			again.Opts.Name = old.Name
			if err := again.Start(); err != nil {
				t.Fatal(err)
			}
			w.Eventually(20*time.Second, "the new node names the command", func() string {
				if why := again.Life.Node.NotReady(); !strings.Contains(why, "shoal ring forget n3 --switched-off") {
					return "it says: " + why
				}
				return ""
			})
			Want(t, at.Client(), "OK", "RING", "FORGET", "n3", "SWITCHED-OFF")
			again.Ready(30 * time.Second)
			return []*Machine{again}
		},
	}
	for name, remove := range ways {
		for when, early := range map[string]bool{"at once": true, "later": false} {
			t.Run(name+", back "+when, func(t *testing.T) {
				MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
					nodes := w.ThreeOfMode(strong)
					staying, old := nodes[:2:2], nodes[2]
					load := StartWriters(t, 2, staying...)
					load.Tries(100)
					time.Sleep(time.Second)
					w.Net.Isolate(old.IP)
					time.Sleep(6 * time.Second)
					staying = append(staying, remove(t, w, staying[0], old)...)
					if !early {
						w.AwaitSettled(staying[0])
					}
					w.Net.HealAll()
					select {
					case err := <-old.Life.Node.Failed():
						if !node.Removed(err) {
							t.Errorf("the old node ends with: %v", err)
						}
					case <-time.After(time.Minute):
						t.Fatalf("the old node goes on: %s", Do(t, staying[0].Client(), "RING", "STATUS"))
					}
					old.Stop()
					w.AwaitSettled(staying[0])
					for _, m := range staying {
						if st := m.Status(); st.Members != len(staying) || st.ReplicasInSync != st.Partitions {
							t.Errorf("%s knows %d members, and has %d replicas", m.Name, st.Members, st.ReplicasInSync)
						}
					}
					load.End(staying...)
				})
			})
		}
	}
}

func TestAStrongDatabaseRecoversFromSwitchedOffMachines(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := w.ThreeStandalone()
		w.Net.Isolate(nodes[1].IP)
		w.Net.Isolate(nodes[2].IP)
		time.Sleep(6 * time.Second)
		c := nodes[0].Client()
		WantError(t, c, "ERR no answer from n2, n3", "STRONG", "RECOVER", "ALL")
		plan := Do(t, c, "STRONG", "RECOVER", "ALL", "SWITCHED-OFF").(string)
		if !strings.Contains(plan, "RING FORCE n2 n3") {
			t.Errorf("the plan is: %s", plan)
		}
	})
}

func TestAReplacementIsRepeatedForAMachineThatTurnsOutToBeOff(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		w.Machine("n4", Joining("n1"), Staged).Up()
		time.Sleep(time.Second)
		Want(t, n1.Client(), "OK", "RING", "REPLACE", "n3", "n4")
		w.Net.Isolate(n3.IP)
		time.Sleep(10 * time.Second)
		WantText(t, n1.Client(), "shoal ring forget n3 --switched-off", "RING", "STATUS")
		WantText(t, n1.Client(), "silent_leaving:1", "RING", "PROGRESS")
		WantError(t, n1.Client(), "ERR n3 is already leaving, but does not answer", "RING", "REPLACE", "n3", "n4")
		Want(t, n1.Client(), "OK", "RING", "REPLACE", "n3", "n4", "SWITCHED-OFF")
		w.AwaitSettled(n1)
		if members := n1.Status().Members; members != 3 {
			t.Errorf("the cluster has %d members", members)
		}
		n3.Stop()
	})
}

func TestForceWarnsOfSilentNodesUnlessTheyAreVouchedFor(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n2.Stop()
		w.Net.Isolate(n3.IP)
		time.Sleep(6 * time.Second)
		c := n1.Client(Patient)
		const warning = "warning: no answer from n3, which"
		WantText(t, c, warning, "RING", "PLAN", "FORCE", "n2", "n3")
		plan := Do(t, c, "RING", "PLAN", "FORCE", "n2", "n3", "SWITCHED-OFF").(string)
		if strings.Contains(plan, "warning") {
			t.Errorf("the plan is: %s", plan)
		}
		WantText(t, c, warning, "RING", "FORCE", "n2", "n3")
		<-n1.Life.Node.Failed()
		n1.Stop()
	})
}
