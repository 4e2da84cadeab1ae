package cluster

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

func writeAlone(o *node.Options) { o.W = 1 }

// runAll runs commands that are separated by semicolons.
func runAll(t *testing.T, c *redis.Client, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		var args []any
		for _, word := range strings.Fields(command) {
			args = append(args, word)
		}
		do(t, c, args...)
	}
}

// diverge runs commands on n1 while it is isolated, and then others on n2. It ends by healing the links.
func (w *world) diverge(t *testing.T, n1, n2, n3 *machine, left, right string, db int) {
	inDB := func(o *redis.Options) { o.DB = db }
	w.net.CutBoth(n1.ip, n2.ip)
	w.net.CutBoth(n1.ip, n3.ip)
	// Both links are then in the middle of an attempt to reconnect, so they return together. If one were between two
	// attempts, two owners could count the same conflict.
	time.Sleep(2500 * time.Millisecond)
	runAll(t, n1.client(inDB), left)
	time.Sleep(10 * time.Millisecond)
	runAll(t, n2.client(inDB), right)
	w.net.HealAll()
}

// scanConflicts returns the kinds of conflict by key.
func scanConflicts(t *testing.T, c *redis.Client, options ...any) map[string]string {
	t.Helper()
	found := map[string]string{}
	for cursor := any("0"); ; {
		page := do(t, c, append([]any{"CONFLICTS", "SCAN", cursor}, options...)...).([]any)
		for _, entry := range page[1].([]any) {
			found[entry.([]any)[0].(string)] += fmt.Sprint(entry.([]any)[1])
		}
		if cursor = page[0]; cursor == "0" {
			return found
		}
	}
}

// loggedConflicts returns the kinds in CONFLICTS LOG by key.
func loggedConflicts(t *testing.T, c *redis.Client) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, entry := range do(t, c, "CONFLICTS", "LOG").([]any) {
		found[entry.([]any)[2].(string)] += fmt.Sprint(entry.([]any)[3:4])
	}
	return found
}

// announcements subscribes to all conflicts, and returns a function that gives their kinds by key.
func announcements(t *testing.T, c *redis.Client) func() map[string]string {
	sub := c.PSubscribe(t.Context(), "__conflict@*")
	if _, err := sub.Receive(t.Context()); err != nil {
		t.Fatal(err)
	}
	return func() map[string]string {
		defer sub.Close()
		for found := map[string]string{}; ; {
			m, err := sub.ReceiveTimeout(t.Context(), time.Second)
			if err != nil {
				return found
			}
			_, key, _ := strings.Cut(m.(*redis.Message).Channel, "__:")
			found[key] += "[" + m.(*redis.Message).Payload + "]"
		}
	}
}

func sumOfField(t *testing.T, nodes []*redis.Client, name string) (sum int) {
	for _, c := range nodes {
		n, _ := strconv.Atoi(infoField(t, c, "conflicts", name))
		sum += n
	}
	return sum
}

func TestEveryKindOfConflictIsFoundOnEveryNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(writeAlone)
		nodes := clients(n1, n2, n3)
		runAll(t, nodes[0], "RPUSH item a b; SET delete a; HSET deletehash a 1; HSET sums a 1")
		for i := range 2000 {
			do(t, nodes[0], "HSET", "large", i, "a value that makes the hash a paged one")
		}
		time.Sleep(time.Second)
		heard := announcements(t, n3.client())
		const merging = ";INCR counter; SADD set a; SET equal v; PFADD hll a; HINCRBY sums a 1; XADD stream * f v"
		w.diverge(t, n1, n2, n3,
			"SET value a; HSET field f a; HSET large 7 a; ZADD score 1 m; LSET item 0 x; SET type a; "+
				"DEL delete; HSET deletehash b 1"+merging,
			"SET value b; HSET field f b; HSET large 7 b; ZADD score 2 m; LSET item 0 y; SADD type a; "+
				"SET delete b; DEL deletehash"+merging, 0)
		w.together(15*time.Second, n1, n2, n3)
		time.Sleep(30 * time.Second) // the tombstones are collected

		lasting := map[string]string{
			"value": "[value]", "field": "[field]", "large": "[field]", "score": "[score]", "item": "[item]",
			"type": "[type]",
		}
		all := maps.Clone(lasting)
		all["delete"], all["deletehash"] = "[delete]", "[delete]"
		if got, n := heard(), sumOfField(t, nodes, "conflicts_detected"); !maps.Equal(got, all) || n != len(all) {
			t.Errorf("%d conflicts are counted, and these announced: %v", n, got)
		}
		check := func(when string) {
			nodes = clients(n1, n2, n3)
			for i, c := range nodes {
				want(t, c, len(lasting), "CONFLICTS", "COUNT")
				if got := scanConflicts(t, c, "COUNT", 2); !maps.Equal(got, lasting) {
					t.Errorf("%s, node %d lists %v", when, i+1, got)
				}
				if got := loggedConflicts(t, c); !maps.Equal(got, all) {
					t.Errorf("%s, node %d has logged %v", when, i+1, got)
				}
			}
			if n := sumOfField(t, nodes, "conflicts_keys"); n != len(lasting) {
				t.Errorf("%s, conflicts_keys adds up to %d", when, n)
			}
		}
		check("after the heal")
		n1.stop()
		n2.kill()
		n3.kill()
		w.together(15*time.Second, n1.up(), n2.up(), n3.up())
		check("after a restart")

		for key := range lasting {
			reply := do(t, nodes[1], "CONFLICTS", "GET", key).([]any)
			loser := reply[1].([]any)[0].([]any)[2].([]any)[1].([]any)
			want(t, nodes[2], 1, "CONFLICTS", "KEEP", key, reply[0], loser[1])
		}
		want(t, nodes[0], "[a a]", "MGET", "value", "type")
		want(t, nodes[0], "a", "HGET", "large", 7)
		want(t, nodes[0], "[x b]", "LRANGE", "item", 0, -1)
		time.Sleep(time.Second)
		clear(lasting)
		check("after KEEP")
		want(t, nodes[0], "OK", "CONFLICTS", "CLEARLOG")
		clear(all)
		check("after CLEARLOG")
	})
}

func TestConflictsRespectKeyPatternsAndDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(writeAlone)
		do(t, n1.client(), "ACL", "SETUSER", "reader", "on", ">pw", "%R~mine:*", "%W~theirs:*", "&*", "+@read",
			"+@pubsub", "+@connection")
		inThree := func(o *redis.Options) { o.DB = 3 }
		reader := n3.client(inThree, func(o *redis.Options) { o.Username, o.Password = "reader", "pw" })
		heard := announcements(t, reader)
		w.diverge(t, n1, n2, n3, "MSET mine:1 a theirs:1 a", "MSET mine:1 b theirs:1 b", 3)
		w.together(15*time.Second, n1, n2, n3)

		mine := map[string]string{"mine:1": "[value]"}
		for _, got := range []map[string]string{
			heard(), scanConflicts(t, reader), loggedConflicts(t, reader),
			scanConflicts(t, n1.client(inThree), "MATCH", "m*"),
		} {
			if !maps.Equal(got, mine) {
				t.Errorf("got %v", got)
			}
		}
		want(t, reader, 1, "CONFLICTS", "COUNT")
		want(t, n1.client(inThree), 2, "CONFLICTS", "COUNT")
		want(t, n1.client(), 0, "CONFLICTS", "COUNT")
		wantError(t, reader, "NOPERM", "CONFLICTS", "GET", "theirs:1")
		wantError(t, reader, "NOPERM", "CONFLICTS", "KEEP", "mine:1", "", "")
		wantError(t, reader, "NOPERM", "CONFLICTS", "CLEARLOG")
	})
}

// Two nodes find a conflict while the third is still isolated. Its subscriber gets the announcement if it returns soon,
// and the other subscribers get theirs even if it does not.
func TestAnnouncementsWaitForTheLastLinkToHeal(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(writeAlone)
		pair := clients(n1, n2)
		const keys = 30
		// findConflicts makes conflicts between n1 and n2, heals only their link, and waits until they find one.
		findConflicts := func(prefix string) {
			w.net.CutBoth(n1.ip, n2.ip)
			w.net.CutBoth(n1.ip, n3.ip)
			w.net.CutBoth(n2.ip, n3.ip)
			time.Sleep(3 * time.Second)
			before := sumOfField(t, pair, "conflicts_detected")
			for i := range keys {
				runAll(t, pair[0], fmt.Sprint("SET ", prefix, i, " a"))
				runAll(t, pair[1], fmt.Sprint("SET ", prefix, i, " b"))
			}
			w.net.Heal(n1.ip, n2.ip)
			w.net.Heal(n2.ip, n1.ip)
			for i := 0; sumOfField(t, pair, "conflicts_detected") == before; i++ {
				time.Sleep(50 * time.Millisecond)
				if i == 300 {
					t.Fatal("no conflict is found")
				}
			}
		}

		heard := announcements(t, n3.client())
		findConflicts("soon")
		time.Sleep(time.Second)
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3)
		if got := heard(); len(got) != keys { // n3 announces some of them again
			t.Errorf("the subscriber of the last node to return has heard of %d of %d keys", len(got), keys)
		}

		heard = announcements(t, n1.client())
		findConflicts("late")
		time.Sleep(20 * time.Second)
		if got := heard(); len(got) != keys {
			t.Errorf("while a node stays away, %d of %d conflicts are announced", len(got), keys)
		}
	})
}

func TestWritesWithoutFaultsMakeNoConflict(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three())
		commands := [][]any{
			{"SET", "a"}, {"SET", "b", "PX", 3}, {"SET", "c", "NX"}, {"DEL"}, {"GETDEL"}, {"INCR"}, {"APPEND", 1},
			{"HSET", "f", 1}, {"HINCRBY", "f", 1}, {"HDEL", "f"}, {"ZADD", 1, "m"}, {"RPUSH", "a"}, {"LPOP"},
			{"LSET", 0, "x"}, {"PEXPIRE", 2}, {"PERSIST"}, {"XADD", "*", "f", "v"}, {"PFADD", "a"}, {"SETBIT", 1, 1},
			{"HPEXPIRE", 2, "FIELDS", 1, "f"}, {"RENAME", "k0"}, {"COPY", "k1", "REPLACE"}, {"SADD", "m"},
		}
		var writers sync.WaitGroup
		for i := range 9 {
			r := rng()
			writers.Go(func() {
				for range 400 {
					command := commands[r.IntN(len(commands))]
					args := append([]any{command[0], fmt.Sprint("k", r.IntN(4))}, command[1:]...)
					nodes[i%3].Do(t.Context(), args...) // many meet another type
					time.Sleep(time.Duration(r.IntN(2)) * time.Millisecond)
				}
			})
		}
		writers.Wait()
		if logged := do(t, nodes[0], "CONFLICTS", "LOG"); len(logged.([]any)) > 0 {
			t.Errorf("the log has %v", logged)
		}
	})
}
