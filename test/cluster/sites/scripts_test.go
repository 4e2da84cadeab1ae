package sites

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

func TestAHomeRuleHoldsForKeysThatAScriptDoesNotDeclare(t *testing.T) {
	const (
		next    = "redis.call('incr', KEYS[1]) return redis.call('incr', 'id:{a}')"
		read    = "return redis.call('get', 'id:{a}')"
		refusal = "this command runs in the home site eu, which cannot be reached: see SITE STATUS. A home rule"
	)
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(80*time.Millisecond, TwoSites)
		eu, us := x.ClientsIn("eu"), x.ClientsIn("us")
		Do(t, eu[0], "SITE", "RULE", "id:", "home")
		Do(t, eu[0], "SITE", "RULE", "rl:", "local")
		Do(t, eu[0], "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function(KEYS) "+next+" end)")
		Do(t, eu[0], "MSET", "id:{a}", 0, "rl:{a}", 0)
		time.Sleep(2 * x.RoundTrip)

		var ids sync.Map
		note := func(call *redis.Cmd) {
			id, err := call.Int()
			if _, repeated := ids.LoadOrStore(id, true); repeated || err != nil {
				t.Errorf("%v repeats an ID or fails", call)
			}
		}
		atEachNode(x, func(c *redis.Client) {
			keys := []string{"rl:{a}"}
			note(c.Eval(Background, next, keys))
			note(c.FCall(Background, "f", keys))
			tx := c.TxPipeline()
			tx.Incr(Background, "rl:{a}")
			call := tx.Eval(Background, next, keys)
			_, _ = tx.Exec(Background)
			note(call)
		})
		last := 3 * len(x.All)
		for _, c := range us {
			last += 2
			Want(t, c, last-1, "EVAL", "for i = 1, 3e5 do end "+next, 1, "rl:{a}") // a long run
			Want(t, eu[0], last, "INCR", "id:{a}")
			Want(t, c, last, "EVAL_RO", read, 1, "other:{a}")
		}

		// A transaction that has locked or watched keys in its site cannot leave it.
		for _, first := range [][]any{{"WATCH", "rl:{a}absent"}, {"WATCH", "rl:{b}"}, {"PING"}} {
			c := us[0].Conn()
			_ = c.Do(Background, first...)
			tx := c.TxPipeline()
			if len(first) == 1 {
				tx.Incr(Background, "rl:{b}")
			}
			call := tx.Eval(Background, next, []string{"rl:{a}"})
			_, _ = tx.Exec(Background)
			if !strings.Contains(fmt.Sprint(call.Err()), "declare the key") {
				t.Errorf("after %v: %v", first, call)
			}
			_ = c.Close()
		}
		time.Sleep(x.RoundTrip)
		Want(t, eu[0], last, "GET", "id:{a}")

		counted := Do(t, us[0], "GET", "rl:{a}")
		x.CutOff("us")
		time.Sleep(5 * time.Second)
		WantError(t, us[0], "NOREPLICAS "+refusal, "EVAL", next, 1, "rl:{a}")
		WantError(t, us[0], "CLUSTERDOWN "+refusal, "EVAL_RO", read, 1, "rl:{a}")
		Want(t, us[0], counted, "EVAL", "return redis.call('get', KEYS[1])", 1, "rl:{a}")
	})
}
