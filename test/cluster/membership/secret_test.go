package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestTheClusterSecretRotatesWithoutDowntime(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Strict)
		all := []*Machine{n1, n2, n3}
		old, next := n1.Opts.Secret, []byte("the next secret")
		for step, secrets := range [][2][]byte{{old, next}, {next, old}, {next, nil}} {
			for i, m := range all {
				m.Stop()
				key := fmt.Sprint("k", step, i)
				Want(t, all[(i+1)%3].Client(), "OK", "SET", key, "v") // needs both of the other nodes
				m.Opts.Secret, m.Opts.AcceptSecret = secrets[0], secrets[1]
				m.Up()
				w.Together(5*time.Second, all...)
				Want(t, m.Client(), "v", "GET", key)
				time.Sleep(3 * time.Second) // for gossip between nodes with different secrets
			}
		}
		if logs := w.Logs.String(); strings.Contains(logs, "secret") || strings.Contains(logs, "decrypt") {
			t.Fatal("a node refused another during the rotation")
		}

		n3.Stop()
		n3.Opts.Secret = old
		n3.Up()
		time.Sleep(5 * time.Second)
		if live := n1.Status().Live; live != 2 {
			t.Fatalf("n1 sees %d members, so the old secret is still accepted", live)
		}
	})
}
