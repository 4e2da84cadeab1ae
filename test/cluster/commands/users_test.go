package commands

import (
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestUsersAreKnownToAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n := Clients(n1, n2, n3)
		Do(t, n[0], "ACL", "SETUSER", "shop", "on", ">secret", "~cart:*", "+@all", "-@dangerous")
		shop := As(n2, "shop", "secret")
		Want(t, shop, "OK", "SET", "cart:{1}", "milk")
		WantError(t, shop, "NOPERM No permissions to access a key", "SET", "other", 1)
		WantError(t, shop, "NOPERM User shop has no permissions to run the 'flushall' command", "FLUSHALL")
		WantError(t, As(n3, "shop", "wrong"), "WRONGPASS ", "PING")

		// A script is bound by its caller's rules, on whichever node its keys are.
		Do(t, n[0], "SET", "{1}hidden", 1)
		for _, m := range []*Machine{n1, n2, n3} {
			c := As(m, "shop", "secret")
			Want(t, c, "milk", "EVAL", "return redis.call('get', KEYS[1])", 1, "cart:{1}")
			WantError(t, c, "ERR ACL failure in script: No permissions to access a key", "EVAL",
				"return redis.call('get', '{1}hidden')", 1, "cart:{1}")
		}

		// A node that was cut off learns of the change afterwards, and disconnects the clients that have lost access.
		w.Net.Cut(n3.IP, n1.IP)
		w.Net.Cut(n3.IP, n2.IP)
		time.Sleep(3 * time.Second)
		there := As(n3, "shop", "secret").Conn()
		if err := there.Ping(Background).Err(); err != nil {
			t.Fatal(err)
		}
		Want(t, n[0], 1, "ACL", "DELUSER", "shop")
		Do(t, n[2], "ACL", "SETUSER", "audit", "on", "nopass", "+ping")
		WantError(t, As(n1, "shop", "secret"), "WRONGPASS ", "PING")
		w.Net.HealAll()
		w.Eventually(15*time.Second, "the user is gone everywhere", func() string {
			if there.Ping(Background).Err() == nil {
				return "n3 still lets him in"
			}
			return ""
		})
		_ = there.Close()
		for _, m := range []*Machine{n1, n2, n3} {
			Want(t, As(m, "audit", "x"), "PONG", "PING")
			WantError(t, As(m, "shop", "secret"), "WRONGPASS ", "PING")
		}
	})
}

// From its first moment, a new or restarted node admits no client that the others would refuse.
func TestANewNodeHasTheUsersBeforeItServes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, Clients(n1)[0], "ACL", "SETUSER", "admin", "on", ">secret", "allkeys", "allchannels", "+@all")
		Do(t, As(n2, "admin", "secret"), "ACL", "SETUSER", "default", "off")
		n4 := w.Machine("n4", Joining("n1"))
		if err := n4.Start(); err != nil {
			t.Fatal(err)
		}
		n4.Ready(30 * time.Second)
		n3.Kill()
		if err := n3.Start(); err != nil {
			t.Fatal(err)
		}
		n3.Ready(30 * time.Second)
		for _, m := range []*Machine{n4, n3} {
			WantError(t, As(m, "", ""), "NOAUTH ", "GET", "x")
			Want(t, As(m, "admin", "secret"), "PONG", "PING")
		}
	})
}

// Each node has a file of users. Changes that an operator has made since the file was written stay.
func TestUsersFromFileChangeOnlyWhenFileChanges(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		written := time.Now().UnixMilli()
		file := func(at int64, password string) Change {
			return func(o *node.Options) { o.Users, o.UsersAt = [][]string{{"app", "on", ">" + password, "+ping"}}, at }
		}
		n1, n2, _ := w.Three(file(written, "first"))
		time.Sleep(time.Second)
		Want(t, As(n2, "app", "first"), "PONG", "PING")
		Do(t, Clients(n1)[0], "ACL", "SETUSER", "app", "resetpass", ">second")
		n2.Kill()
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		n2.Ready(30 * time.Second)
		Want(t, As(n2, "app", "second"), "PONG", "PING")

		n2.Stop()
		file(written, "third")(&n2.Opts) // another file, of the same age
		if err := n2.Start(); err != nil {
			t.Fatal(err)
		}
		n2.Ready(30 * time.Second)
		time.Sleep(3 * time.Second)
		Want(t, As(n1, "app", "third"), "PONG", "PING")
	})
}
