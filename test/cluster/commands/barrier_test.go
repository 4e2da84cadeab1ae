package commands

import (
	"fmt"
	"sync"
	"testing"

	. "shoal/test/cluster"
)

// Every call changes the keys that the next one touches.
func TestScriptsThatComputeTheirKeysDoNotFailUnderConcurrency(t *testing.T) {
	const (
		callers, rounds = 30, 4
		addJob          = `local id = redis.call('incr', KEYS[1]) redis.call('hset', KEYS[1] .. id, 'f', 1) return id`
		hasLastJob      = `return redis.call('exists', KEYS[1] .. redis.call('get', KEYS[1]))`
	)
	InBubble(t, func(t *testing.T, w *World) {
		nodes, keys := Clients(w.Three()), []string{"{jobs}"}
		var wg sync.WaitGroup
		for i := range callers {
			wg.Go(func() {
				for range rounds {
					p := nodes[i%len(nodes)].Pipeline()
					first, second := p.Eval(Background, addJob, keys), p.Eval(Background, addJob, keys)
					if _, err := p.Exec(Background); err != nil || first.Val().(int64) >= second.Val().(int64) {
						t.Errorf("the IDs are %v and %v: %v", first.Val(), second.Val(), err)
					}
					if n, err := nodes[i%len(nodes)].EvalRO(Background, hasLastJob, keys).Int(); n != 1 {
						t.Errorf("the last job is missing: %v", err)
					}
				}
			})
		}
		wg.Wait()
		if got := nodes[0].Get(Background, keys[0]).Val(); got != fmt.Sprint(2*callers*rounds) {
			t.Errorf("the counter is %s", got)
		}
	})
}
