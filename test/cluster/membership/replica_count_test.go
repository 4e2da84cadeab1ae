package membership

import (
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// Which node creates the ring map depends on the random IDs, so each takes a turn at being the one with --n.
func TestANewClusterUsesTheNThatOneNodeWasGiven(t *testing.T) {
	for _, name := range []string{"n1", "n2", "n3"} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, _, _ := w.Three(func(o *node.Options) {
				o.N = map[string]int{name: 2}[o.Name]
			})
			if n := n1.Status().N; n != 2 {
				t.Errorf("N=%d, although %s asks for 2", n, name)
			}
		})
	}
}

func TestALeaveDuringAnOutageKeepsN(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
		w.AwaitSettled(n1)
		c := n1.Client()
		n4.Stop()
		time.Sleep(10 * time.Second)
		Want(t, c, "OK", "RING", "LEAVE", "n3")
		time.Sleep(10 * time.Second)
		n4.Up()
		w.AwaitSettled(n1)
		wantInText(t, Do(t, c, "RING", "STATUS").(string), ": settled\n")
	})
}
