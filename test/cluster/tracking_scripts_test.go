package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// keep sends commands, and caches a key if the last one replies as expected.
func (c *cacher) keep(key, want string, commands ...string) {
	c.t.Helper()
	c.kept[key] = want // an invalidation may arrive with the reply
	var reply any
	for _, command := range commands {
		reply = c.ask(command)
	}
	if fmt.Sprint(reply) != want {
		c.t.Fatalf("%q replies %v, want %s", commands, reply, want)
	}
	c.ask("PING")
}

func (c *cacher) keeps(key string) bool {
	time.Sleep(20 * time.Millisecond)
	c.ask("PING")
	_, kept := c.kept[key]
	return kept
}

func TestKeysThatAScriptComputesAreInvalidated(t *testing.T) {
	const key, read = "{item}:price", `"return redis.call('get', KEYS[1] .. ':price')" 1 {item}`
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		writer := connect(0)
		for _, m := range w.all {
			c := m.cacher("")
			c.ask(fmt.Sprint("SELECT ", writer.Options().DB))
			for _, way := range [][]string{
				{"12", "EVAL_RO " + read},
				{"12", "EVAL " + read},
				{"[12]", "MULTI", "EVAL " + read, "EXEC"},
				{"12", `EVAL "return redis.call('get', '{item}:price')" 0`},
				{"12", `EVAL "return redis.call('get', redis.call('keys', '*price')[1])" 0`},
			} {
				do(t, writer, "SET", key, "12")
				c.keeps(key)
				c.keep(key, way[0], way[1:]...)
				do(t, writer, "SET", "{item}:stock", "1")
				if !c.keeps(key) {
					t.Errorf("%s, %q: the key was invalidated without a write", m.name, way[1:])
				}
				do(t, writer, "SET", key, "13")
				if c.keeps(key) {
					t.Errorf("%s, %q: the key was not invalidated", m.name, way[1:])
				}
			}
		}
	})
}

// The write is stored on the client's node before the reply says which key was read.
func TestAComputedKeyThatChangesBeforeTheReplyIsInvalidated(t *testing.T) {
	const script = `EVAL "local old = redis.call('get', '{i}p') redis.call('set', '{i}p', 13) return old" 1 {i}`
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		writer := connect(0)
		for _, m := range w.all {
			do(t, writer, "SET", "{i}p", "12")
			c := m.cacher("")
			c.ask(fmt.Sprint("SELECT ", writer.Options().DB))
			c.keep("{i}p", "12", script)
			if c.keeps("{i}p") {
				t.Errorf("%s: the old value stays cached", m.name)
			}
		}
	})
}

func TestTrackingDoesNotChangeTheKeysOfACommand(t *testing.T) {
	inEachMode(t, func(t *testing.T, w *world, connect func(int) *redis.Client) {
		writer := connect(0)
		do(t, writer, "XADD", "log", "1-1", "f", "v")
		do(t, writer, "ZADD", "{z}a", "1", "m")
		c := w.all[1].cacher("")
		c.ask(fmt.Sprint("SELECT ", writer.Options().DB))
		for command, want := range map[string]string{
			"XREAD STREAMS log 0":    "[log [[1-1 [f v]]]]",
			"ZUNION 2 {z}a {z}b":     "[m]",
			`EVAL "return KEYS" 1 k`: "[k]",
		} {
			if got := fmt.Sprint(c.ask(command)); got != want {
				t.Errorf("%s replies %s, want %s", command, got, want)
			}
		}
	})
}
