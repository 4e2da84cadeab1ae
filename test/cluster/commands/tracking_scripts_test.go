package commands

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// keep sends commands, and caches a key if the last one replies as expected.
func keep(c *Cacher, key, want string, commands ...string) {
	c.T.Helper()
	c.Kept[key] = want // an invalidation may arrive with the reply
	var reply any
	for _, command := range commands {
		reply = c.Ask(command)
	}
	if fmt.Sprint(reply) != want {
		c.T.Fatalf("%q replies %v, want %s", commands, reply, want)
	}
	c.Ask("PING")
}

func keeps(c *Cacher, key string) bool {
	time.Sleep(20 * time.Millisecond)
	c.Ask("PING")
	_, kept := c.Kept[key]
	return kept
}

func TestKeysThatAScriptComputesAreInvalidated(t *testing.T) {
	const key, read = "{item}:price", `"return redis.call('get', KEYS[1] .. ':price')" 1 {item}`
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		writer := connect(0)
		for _, m := range w.All {
			c := m.Cacher("")
			c.Ask(fmt.Sprint("SELECT ", writer.Options().DB))
			for _, way := range [][]string{
				{"12", "EVAL_RO " + read},
				{"12", "EVAL " + read},
				{"[12]", "MULTI", "EVAL " + read, "EXEC"},
				{"12", `EVAL "return redis.call('get', '{item}:price')" 0`},
				{"12", `EVAL "return redis.call('get', redis.call('keys', '*price')[1])" 0`},
			} {
				Do(t, writer, "SET", key, "12")
				keeps(c, key)
				keep(c, key, way[0], way[1:]...)
				Do(t, writer, "SET", "{item}:stock", "1")
				if !keeps(c, key) {
					t.Errorf("%s, %q: the key was invalidated without a write", m.Name, way[1:])
				}
				Do(t, writer, "SET", key, "13")
				if keeps(c, key) {
					t.Errorf("%s, %q: the key was not invalidated", m.Name, way[1:])
				}
			}
		}
	})
}

// The write is stored on the client's node before the reply says which key was read.
func TestAComputedKeyThatChangesBeforeTheReplyIsInvalidated(t *testing.T) {
	const script = `EVAL "local old = redis.call('get', '{i}p') redis.call('set', '{i}p', 13) return old" 1 {i}`
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		writer := connect(0)
		for _, m := range w.All {
			Do(t, writer, "SET", "{i}p", "12")
			c := m.Cacher("")
			c.Ask(fmt.Sprint("SELECT ", writer.Options().DB))
			keep(c, "{i}p", "12", script)
			if keeps(c, "{i}p") {
				t.Errorf("%s: the old value stays cached", m.Name)
			}
		}
	})
}

func TestTrackingDoesNotChangeTheKeysOfACommand(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *World, connect func(int) *redis.Client) {
		writer := connect(0)
		Do(t, writer, "XADD", "log", "1-1", "f", "v")
		Do(t, writer, "ZADD", "{z}a", "1", "m")
		c := w.All[1].Cacher("")
		c.Ask(fmt.Sprint("SELECT ", writer.Options().DB))
		for command, want := range map[string]string{
			"XREAD STREAMS log 0":    "[log [[1-1 [f v]]]]",
			"ZUNION 2 {z}a {z}b":     "[m]",
			`EVAL "return KEYS" 1 k`: "[k]",
		} {
			if got := fmt.Sprint(c.Ask(command)); got != want {
				t.Errorf("%s replies %s, want %s", command, got, want)
			}
		}
	})
}
