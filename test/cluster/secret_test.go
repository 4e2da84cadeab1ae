package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTheClusterSecretRotatesWithoutDowntime(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(strict)
		all := []*machine{n1, n2, n3}
		old, next := n1.opts.Secret, []byte("the next secret")
		for step, secrets := range [][2][]byte{{old, next}, {next, old}, {next, nil}} {
			for i, m := range all {
				m.stop()
				key := fmt.Sprint("k", step, i)
				want(t, all[(i+1)%3].client(), "OK", "SET", key, "v") // needs both of the other nodes
				m.opts.Secret, m.opts.AcceptSecret = secrets[0], secrets[1]
				m.up()
				w.together(5*time.Second, all...)
				want(t, m.client(), "v", "GET", key)
				time.Sleep(3 * time.Second) // for gossip between nodes with different secrets
			}
		}
		if logs := w.logs.String(); strings.Contains(logs, "secret") || strings.Contains(logs, "decrypt") {
			t.Fatal("a node refused another during the rotation")
		}

		n3.stop()
		n3.opts.Secret = old
		n3.up()
		time.Sleep(5 * time.Second)
		if live := n1.status().Live; live != 2 {
			t.Fatalf("n1 sees %d members, so the old secret is still accepted", live)
		}
	})
}
