package cluster

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

// as is a client that connects as a user.
func as(m *machine, name, password string) *redis.Client {
	return m.client(func(o *redis.Options) { o.Username, o.Password, o.MaxRetries = name, password, -1 })
}

func TestUsersAreKnownToAllNodes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n := clients(n1, n2, n3)
		do(t, n[0], "ACL", "SETUSER", "shop", "on", ">secret", "~cart:*", "+@all", "-@dangerous")
		shop := as(n2, "shop", "secret")
		want(t, shop, "OK", "SET", "cart:{1}", "milk")
		wantError(t, shop, "NOPERM No permissions to access a key", "SET", "other", 1)
		wantError(t, shop, "NOPERM User shop has no permissions to run the 'flushall' command", "FLUSHALL")
		wantError(t, as(n3, "shop", "wrong"), "WRONGPASS ", "PING")

		// A script is bound by its caller's rules, on whichever node its keys are.
		do(t, n[0], "SET", "{1}hidden", 1)
		for _, m := range []*machine{n1, n2, n3} {
			c := as(m, "shop", "secret")
			want(t, c, "milk", "EVAL", "return redis.call('get', KEYS[1])", 1, "cart:{1}")
			wantError(t, c, "ERR ACL failure in script: No permissions to access a key", "EVAL",
				"return redis.call('get', '{1}hidden')", 1, "cart:{1}")
		}

		// A node that was cut off learns of the change afterwards, and disconnects the clients that have lost access.
		w.net.Cut(n3.ip, n1.ip)
		w.net.Cut(n3.ip, n2.ip)
		time.Sleep(3 * time.Second)
		there := as(n3, "shop", "secret").Conn()
		if err := there.Ping(background).Err(); err != nil {
			t.Fatal(err)
		}
		want(t, n[0], 1, "ACL", "DELUSER", "shop")
		do(t, n[2], "ACL", "SETUSER", "audit", "on", "nopass", "+ping")
		wantError(t, as(n1, "shop", "secret"), "WRONGPASS ", "PING")
		w.net.HealAll()
		w.eventually(15*time.Second, "the user is gone everywhere", func() string {
			if there.Ping(background).Err() == nil {
				return "n3 still lets him in"
			}
			return ""
		})
		_ = there.Close()
		for _, m := range []*machine{n1, n2, n3} {
			want(t, as(m, "audit", "x"), "PONG", "PING")
			wantError(t, as(m, "shop", "secret"), "WRONGPASS ", "PING")
		}
	})
}

// From its first moment, a new or restarted node admits no client that the others would refuse.
func TestANewNodeHasTheUsersBeforeItServes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, clients(n1)[0], "ACL", "SETUSER", "admin", "on", ">secret", "allkeys", "allchannels", "+@all")
		do(t, as(n2, "admin", "secret"), "ACL", "SETUSER", "default", "off")
		n4 := w.machine("n4", joining("n1"))
		if err := n4.start(); err != nil {
			t.Fatal(err)
		}
		n4.ready(30 * time.Second)
		n3.kill()
		if err := n3.start(); err != nil {
			t.Fatal(err)
		}
		n3.ready(30 * time.Second)
		for _, m := range []*machine{n4, n3} {
			wantError(t, as(m, "", ""), "NOAUTH ", "GET", "x")
			want(t, as(m, "admin", "secret"), "PONG", "PING")
		}
	})
}

// Each node has a file of users. Changes that an operator has made since the file was written stay.
func TestUsersFromFileChangeOnlyWhenFileChanges(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		written := time.Now().UnixMilli()
		file := func(at int64, password string) change {
			return func(o *node.Options) { o.Users, o.UsersAt = [][]string{{"app", "on", ">" + password, "+ping"}}, at }
		}
		n1, n2, _ := w.three(file(written, "first"))
		time.Sleep(time.Second)
		want(t, as(n2, "app", "first"), "PONG", "PING")
		do(t, clients(n1)[0], "ACL", "SETUSER", "app", "resetpass", ">second")
		n2.kill()
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		n2.ready(30 * time.Second)
		want(t, as(n2, "app", "second"), "PONG", "PING")

		n2.stop()
		file(written, "third")(&n2.opts) // another file, of the same age
		if err := n2.start(); err != nil {
			t.Fatal(err)
		}
		n2.ready(30 * time.Second)
		time.Sleep(3 * time.Second)
		want(t, as(n1, "app", "third"), "PONG", "PING")
	})
}
