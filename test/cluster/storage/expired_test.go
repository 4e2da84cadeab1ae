package storage

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// A key gets one "expired" event, and counts once in expired_keys, each time that its TTL ends it, and never otherwise.
func TestOnlyAKeyThatEndsByItsTTLIsReportedAsExpired(t *testing.T) {
	large := "SADD k"
	for i := range 200 {
		large += fmt.Sprint(" ", i)
	}
	cases := []struct {
		name, commands string
		events         int
	}{
		{"deleted", "RPUSH k 1; EXPIRE k 100; DEL k", 0},
		{"deleted just in time", "RPUSH k 1; PEXPIRE k 200; DEL k", 0},
		{"deleted large", large + "; EXPIRE k 100; DEL k", 0},
		{"deleted string", "SET k v EX 1; DEL k", 0},
		{"popped", "RPUSH k 1; EXPIRE k 100; LPOP k", 0},
		{"emptied", "HSET k f v; EXPIRE k 100; HDEL k f", 0},
		{"persisted", "SADD k 1; EXPIRE k 1; PERSIST k", 0},
		{"persisted and deleted", "SADD k 1; EXPIRE k 1; PERSIST k; DEL k", 0},
		{"deleted and re-created", "RPUSH k 1; EXPIRE k 1; DEL k; RPUSH k 2", 0},
		{"overwritten by a shorter TTL", "RPUSH k 1; EXPIRE k 100; SET k v PX 200", 1},
		{"expired", "ZADD k 1 a; EXPIRE k 1", 1},
		{"expired after a removal", "SADD k 1 2; PEXPIRE k 200; SREM k 1", 1},
		{"expired large", large + "; EXPIRE k 1", 1},
		{"expired counter", "INCR k; EXPIRE k 1", 1},
		{"re-created with a TTL", "RPUSH k 1; EXPIRE k 100; DEL k; RPUSH k 2; EXPIRE k 1", 1},
	}
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		Do(t, nodes[0], "CONFIG", "SET", "notify-keyspace-events", "Ex")
		const channel = "__keyevent@0__:expired"
		events := Subscribed(t, nodes[1].Subscribe(Background, channel), channel)
		run := func(key, commands string) {
			for _, command := range strings.Split(commands, "; ") {
				var args []any
				for _, word := range strings.Fields(command) {
					args = append(args, word)
				}
				args[1] = key
				Do(t, nodes[0], args...)
			}
		}
		wanted := map[string]int{}
		for _, c := range cases {
			run(c.name, c.commands)
			wanted[c.name] = c.events
		}

		// These keys are re-created before, around and after the garbage collector's visit.
		const steps = 25
		for i := range steps {
			run(fmt.Sprint("list ", i), "RPUSH k 1; PEXPIRE k 50")
			run(fmt.Sprint("string ", i), "SET k v PX 50")
		}
		for i := range steps {
			time.Sleep(100 * time.Millisecond)
			list, text := fmt.Sprint("list ", i), fmt.Sprint("string ", i)
			run(list, "RPUSH k 2; LPOP k")
			run(text, "SET k w")
			wanted[list], wanted[text] = 1, 1
		}

		time.Sleep(5 * time.Second)
		Do(t, nodes[0], "PUBLISH", channel, "end")
		got := map[string]int{}
		for m := Next(t, events); m != channel+" end"; m = Next(t, events) {
			got[strings.TrimPrefix(m, channel+" ")]++
		}
		total, counted := 0, 0
		for key, n := range wanted {
			total += n
			if got[key] != n {
				t.Errorf("%s: %d events, want %d", key, got[key], n)
			}
		}
		for _, c := range nodes {
			n, err := strconv.Atoi(InfoField(t, c, "stats", "expired_keys"))
			if err != nil {
				t.Fatal(err)
			}
			counted += n
		}
		if counted != total {
			t.Errorf("expired_keys is %d, want %d", counted, total)
		}
	})
}
