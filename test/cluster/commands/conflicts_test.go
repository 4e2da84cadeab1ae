package commands

import (
	"fmt"
	"maps"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// scanConflicts returns the kinds of conflict by key.
func scanConflicts(t *testing.T, c *redis.Client, options ...any) map[string]string {
	t.Helper()
	found := map[string]string{}
	for cursor := any("0"); ; {
		page := Do(t, c, append([]any{"CONFLICTS", "SCAN", cursor}, options...)...).([]any)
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
	for _, entry := range Do(t, c, "CONFLICTS", "LOG").([]any) {
		found[entry.([]any)[2].(string)] += fmt.Sprint(entry.([]any)[3:4])
	}
	return found
}

func sumOfField(t *testing.T, nodes []*redis.Client, name string) (sum int) {
	for _, c := range nodes {
		n, _ := strconv.Atoi(InfoField(t, c, "conflicts", name))
		sum += n
	}
	return sum
}

func TestEveryKindOfConflictIsFoundOnEveryNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WriteAlone)
		nodes := Clients(n1, n2, n3)
		RunAll(t, nodes[0], "RPUSH item a b; SET delete a; HSET deletehash a 1; HSET sums a 1")
		for i := range 2000 {
			Do(t, nodes[0], "HSET", "large", i, "a value that makes the hash a paged one")
		}
		time.Sleep(time.Second)
		heard := Announcements(t, n3.Client())
		const merging = ";INCR counter; SADD set a; SET equal v; PFADD hll a; HINCRBY sums a 1; XADD stream * f v"
		w.Diverge(t, n1, n2, n3,
			"SET value a; HSET field f a; HSET large 7 a; ZADD score 1 m; LSET item 0 x; SET type a; "+
				"DEL delete; HSET deletehash b 1"+merging,
			"SET value b; HSET field f b; HSET large 7 b; ZADD score 2 m; LSET item 0 y; SADD type a; "+
				"SET delete b; DEL deletehash"+merging, 0)
		w.Together(15*time.Second, n1, n2, n3)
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
			nodes = Clients(n1, n2, n3)
			for i, c := range nodes {
				Want(t, c, len(lasting), "CONFLICTS", "COUNT")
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
		n1.Stop()
		n2.Kill()
		n3.Kill()
		w.Together(15*time.Second, n1.Up(), n2.Up(), n3.Up())
		check("after a restart")

		for key := range lasting {
			reply := Do(t, nodes[1], "CONFLICTS", "GET", key).([]any)
			loser := reply[1].([]any)[0].([]any)[2].([]any)[1].([]any)
			Want(t, nodes[2], 1, "CONFLICTS", "KEEP", key, reply[0], loser[1])
		}
		Want(t, nodes[0], "[a a]", "MGET", "value", "type")
		Want(t, nodes[0], "a", "HGET", "large", 7)
		Want(t, nodes[0], "[x b]", "LRANGE", "item", 0, -1)
		time.Sleep(time.Second)
		clear(lasting)
		check("after KEEP")
		Want(t, nodes[0], "OK", "CONFLICTS", "CLEARLOG")
		clear(all)
		check("after CLEARLOG")
	})
}

func TestAClearedConflictLogStaysEmptyAfterACrash(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := n1.Client()
		Do(t, c, "SET", "k", "secret")
		Do(t, c, "VSET", "k", "", "other")
		time.Sleep(10 * time.Second)
		if logged := Do(t, c, "CONFLICTS", "LOG").([]any); len(logged) != 1 {
			t.Fatalf("the log has %v", logged)
		}
		Do(t, c, "DEL", "k")
		Want(t, c, "OK", "CONFLICTS", "CLEARLOG")
		for _, m := range []*Machine{n1, n2, n3} {
			m.Kill()
		}
		n1.Up()
		n2.Up()
		w.Together(10*time.Second, n1, n2, n3.Up())
		Want(t, n1.Client(), "[]", "CONFLICTS", "LOG")
	})
}

func TestConflictsRespectKeyPatternsAndDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WriteAlone)
		Do(t, n1.Client(), "ACL", "SETUSER", "reader", "on", ">pw", "%R~mine:*", "%W~theirs:*", "&*", "+@read",
			"+@pubsub", "+@connection")
		inThree := func(o *redis.Options) { o.DB = 3 }
		reader := n3.Client(inThree, func(o *redis.Options) { o.Username, o.Password = "reader", "pw" })
		heard := Announcements(t, reader)
		w.Diverge(t, n1, n2, n3, "MSET mine:1 a theirs:1 a", "MSET mine:1 b theirs:1 b", 3)
		w.Together(15*time.Second, n1, n2, n3)

		mine := map[string]string{"mine:1": "[value]"}
		for _, got := range []map[string]string{
			heard(), scanConflicts(t, reader), loggedConflicts(t, reader),
			scanConflicts(t, n1.Client(inThree), "MATCH", "m*"),
		} {
			if !maps.Equal(got, mine) {
				t.Errorf("got %v", got)
			}
		}
		Want(t, reader, 1, "CONFLICTS", "COUNT")
		Want(t, n1.Client(inThree), 2, "CONFLICTS", "COUNT")
		Want(t, n1.Client(), 0, "CONFLICTS", "COUNT")
		WantError(t, reader, "NOPERM", "CONFLICTS", "GET", "theirs:1")
		WantError(t, reader, "NOPERM", "CONFLICTS", "KEEP", "mine:1", "", "")
		WantError(t, reader, "NOPERM", "CONFLICTS", "CLEARLOG")
	})
}

// Two nodes find a conflict while the third is still isolated. Its subscriber gets the announcement if it returns soon,
// and the other subscribers get theirs even if it does not.
func TestAnnouncementsWaitForTheLastLinkToHeal(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WriteAlone)
		pair := Clients(n1, n2)
		const keys = 30
		// findConflicts makes conflicts between n1 and n2, heals only their link, and waits until they find one.
		findConflicts := func(prefix string) {
			w.Net.CutBoth(n1.IP, n2.IP)
			w.Net.CutBoth(n1.IP, n3.IP)
			w.Net.CutBoth(n2.IP, n3.IP)
			time.Sleep(3 * time.Second)
			before := sumOfField(t, pair, "conflicts_detected")
			for i := range keys {
				RunAll(t, pair[0], fmt.Sprint("SET ", prefix, i, " a"))
				RunAll(t, pair[1], fmt.Sprint("SET ", prefix, i, " b"))
			}
			w.Net.Heal(n1.IP, n2.IP)
			w.Net.Heal(n2.IP, n1.IP)
			for i := 0; sumOfField(t, pair, "conflicts_detected") == before; i++ {
				time.Sleep(50 * time.Millisecond)
				if i == 300 {
					t.Fatal("no conflict is found")
				}
			}
		}

		heard := Announcements(t, n3.Client())
		findConflicts("soon")
		time.Sleep(time.Second)
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		if got := heard(); len(got) != keys { // n3 announces some of them again
			t.Errorf("the subscriber of the last node to return has heard of %d of %d keys", len(got), keys)
		}

		heard = Announcements(t, n1.Client())
		findConflicts("late")
		time.Sleep(20 * time.Second)
		if got := heard(); len(got) != keys {
			t.Errorf("while a node stays away, %d of %d conflicts are announced", len(got), keys)
		}
	})
}

func TestWritesWithoutFaultsMakeNoConflict(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		commands := [][]any{
			{"SET", "a"}, {"SET", "b", "PX", 3}, {"SET", "c", "NX"}, {"DEL"}, {"GETDEL"}, {"INCR"}, {"APPEND", 1},
			{"HSET", "f", 1}, {"HINCRBY", "f", 1}, {"HDEL", "f"}, {"ZADD", 1, "m"}, {"RPUSH", "a"}, {"LPOP"},
			{"LSET", 0, "x"}, {"PEXPIRE", 2}, {"PERSIST"}, {"XADD", "*", "f", "v"}, {"PFADD", "a"}, {"SETBIT", 1, 1},
			{"HPEXPIRE", 2, "FIELDS", 1, "f"}, {"RENAME", "k0"}, {"COPY", "k1", "REPLACE"}, {"SADD", "m"},
		}
		var writers sync.WaitGroup
		for i := range 9 {
			r := RNG()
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
		if logged := Do(t, nodes[0], "CONFLICTS", "LOG"); len(logged.([]any)) > 0 {
			t.Errorf("the log has %v", logged)
		}
	})
}
