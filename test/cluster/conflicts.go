package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
)

func WriteAlone(o *node.Options) { o.W = 1 }

// RunAll runs commands that are separated by semicolons.
func RunAll(t *testing.T, c *redis.Client, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		var args []any
		for _, word := range strings.Fields(command) {
			args = append(args, word)
		}
		Do(t, c, args...)
	}
}

// Diverge runs commands on n1 while it is isolated, and then others on n2. It ends by healing the links.
func (w *World) Diverge(t *testing.T, n1, n2, n3 *Machine, left, right string, db int) {
	inDB := func(o *redis.Options) { o.DB = db }
	w.Net.CutBoth(n1.IP, n2.IP)
	w.Net.CutBoth(n1.IP, n3.IP)
	// Both links are then in the middle of an attempt to reconnect, so they return together. If one were between two
	// attempts, two owners could count the same conflict.
	time.Sleep(2500 * time.Millisecond)
	RunAll(t, n1.Client(inDB), left)
	time.Sleep(10 * time.Millisecond)
	RunAll(t, n2.Client(inDB), right)
	w.Net.HealAll()
}

// Announcements subscribes to all conflicts, and returns a function that gives their kinds by key.
func Announcements(t *testing.T, c *redis.Client) func() map[string]string {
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

const JoinLibrary = `#!lua name=join
redis.register_function('join', function(keys, values)
  table.sort(values)
  return table.concat(keys, '/') .. '=' .. table.concat(values, '+')
end)`

// MakeSiblings gives a key the siblings a and b.
func MakeSiblings(t *testing.T, c *redis.Client, key string) {
	Do(t, c, "VSET", key, "", "a")
	Do(t, c, "VSET", key, "", "b")
}

func PolicyCounts(machines ...*Machine) (resolved, failures int64) {
	for _, m := range machines {
		st := m.Status()
		resolved, failures = resolved+st.PolicyResolved, failures+st.PolicyFailures
	}
	return resolved, failures
}
