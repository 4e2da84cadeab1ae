package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Two ways to flush a cache by pattern.
const (
	scanAndDelete = `local cursor, n = 0, 0
		repeat
			local page = redis.call('scan', tostring(cursor), 'match', ARGV[1])
			cursor = tonumber(page[1])
			for _, key in ipairs(page[2]) do redis.call('del', key) n = n + 1 end
		until cursor == 0
		return n`
	listAndDelete = `local n = 0
		for _, key in ipairs(redis.call('keys', KEYS[1] or ARGV[1])) do n = n + redis.call('unlink', key) end
		return n`
)

func inDB(db int) func(*redis.Options) { return func(o *redis.Options) { o.DB = db } }

// fillPages writes the keys page:0 to page:n-1.
func fillPages(t *testing.T, c *redis.Client, n int) {
	t.Helper()
	p := c.Pipeline()
	for i := range n {
		p.Set(Background, fmt.Sprint("page:", i), "v", 0)
	}
	if _, err := p.Exec(Background); err != nil {
		t.Fatal(err)
	}
}

func TestScriptsFlushByPattern(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		for db := range 2 {
			a, b, c := n1.Client(inDB(db)), n2.Client(inDB(db)), n3.Client(inDB(db))
			Do(t, a, "SET", "other", "v")
			fillPages(t, a, 1500)
			Want(t, b, 1501, "EVAL", `return redis.call('dbsize')`, 0)
			Want(t, b, 1500, "EVAL", scanAndDelete, 0, "page:*")
			Want(t, c, "[other]", "KEYS", "*")
			fillPages(t, b, 20)
			Want(t, c, 11, "EVAL", listAndDelete, 0, "page:1*")
			Want(t, a, 9, "EVAL", listAndDelete, 1, "page:*")
			Want(t, a, "other", "EVAL_RO", `return redis.call('randomkey')`, 0)
			Want(t, b, 0, "EVAL", `redis.call('del', 'other') return #redis.call('keys', '*')`, 0)

			p := c.Pipeline()
			p.Set(Background, "page:before", 1, 0)
			p.Eval(Background, listAndDelete, []string{"page:*"})
			p.Set(Background, "page:after", 1, 0)
			if _, err := p.Exec(Background); err != nil {
				t.Fatal(err)
			}
			Want(t, a, "[page:after]", "KEYS", "*")
			Want(t, a, 0, "EVAL", `redis.call('flushdb') return redis.call('dbsize')`, 0)
		}
	})
}

// The engine sorts a large database over several ticks, so the script has to wait outside the event loop.
func TestAScriptListsALargeDatabase(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		a, b := n1.Client(inDB(1)), n2.Client(inDB(1))
		fillPages(t, a, 9000)
		Want(t, b, 9000, "EVAL_RO", `return #redis.call('keys', '*')`, 0)
		Want(t, b, 9000, "EVAL", scanAndDelete, 0, "page:*")
		Want(t, a, 0, "DBSIZE")
	})
}

func TestAScriptListsKeysThatItsCoordinatorMissed(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3}
		for i, away := range all {
			other := all[(i+1)%3].Client(inDB(1))
			away.Stop()
			Do(t, other, "SET", fmt.Sprint("k", i), "v")
			Want(t, other, i+1, "EVAL", `return #redis.call('keys', '*')`, 0)
			Want(t, away.Up().Client(inDB(1)), i+1, "EVAL", `return #redis.call('keys', '*')`, 0)
		}
	})
}

func TestWhatAScriptThatListsDatabase0MayDo(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		fillPages(t, c, 3)
		const list, notAtomic = `local keys = redis.call('keys', 'page:*') table.sort(keys) `,
			"ERR a script that lists the keys of database 0 is not atomic"
		Want(t, c, "[v v v]", "EVAL", list+`return redis.call('mget', unpack(keys))`, 0)
		WantError(t, c, notAtomic, "EVAL", list+`redis.call('set', 'n', #keys)`, 0)
		WantError(t, c, notAtomic, "EVAL", list+`if redis.call('get', keys[1]) then redis.call('del', keys[1]) end`, 0)
		WantError(t, c, "ERR Write commands are not allowed", "EVAL_RO", list+`redis.call('del', keys[1])`, 0)
		WantError(t, c, "ERR the keys of database 0 are on many nodes", "EVAL", `redis.call('get', 'a') `+list, 0)
		if _, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
			return p.Eval(Background, listAndDelete, nil, "page:*").Err()
		}); err == nil || !strings.HasPrefix(err.Error(), notAtomic) {
			t.Errorf("in a transaction: %v", err)
		}
		Do(t, c, "ACL", "SETUSER", "site", "on", ">secret", "+@all", "~page:0")
		site := n1.Client(func(o *redis.Options) { o.Username, o.Password = "site", "secret" })
		WantError(t, site, "ERR ACL failure in script: No permissions to access a key", "EVAL",
			list+`redis.call('del', keys[1]) redis.call('del', keys[2])`, 0)
		Want(t, c, 2, "DBSIZE")

		WantError(t, c, "ERR the keys that the script has deleted stay deleted", "EVAL",
			list+`redis.call('del', keys[1]) return redis.error_reply('TRYAGAIN later')`, 0)
		Want(t, c, 1, "EVAL", list+`if redis.call('ttl', keys[1]) == -1 then return redis.call('del', keys[1]) end`, 0)

		// With the script's hash tag in the pattern, it is atomic and may write.
		Do(t, c, "MSET", "{u}:a", 1, "{u}:b", 1)
		Want(t, c, 2, "EVAL", `return redis.call('incrby', KEYS[1], #redis.call('keys', '{u}:*'))`, 1, "{u}:n")
	})
}

func TestScriptsSeeSubscribersAndTheServer(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		subscriptions := []*redis.PubSub{
			n1.Client().Subscribe(Background, "wake"), n2.Client().PSubscribe(Background, "wa*"),
			n3.Client().SSubscribe(Background, "wake"),
		}
		for _, s := range subscriptions {
			defer s.Close()
			if _, err := s.Receive(Background); err != nil {
				t.Fatal(err)
			}
		}
		for db, m := range []*Machine{n1, n2, n3} {
			c := m.Client(inDB(db))
			Want(t, c, "[2 1 [wake 1] [wake]]", "EVAL", `return {redis.call('publish', 'wake', ARGV[1]),
				redis.call('spublish', 'wake', ARGV[1]), redis.call('pubsub', 'numsub', 'wake'),
				redis.call('pubsub', 'shardchannels')}`, 0, db)
			Want(t, c, "7.4.1", "EVAL", `return redis.call('info', 'server'):match('redis_version:([%d.]+)')`, 0)
			Want(t, c, 1, "EVAL", `assert(redis.call('info'):find('used_memory:'))
				assert(redis.call('cluster', 'info'):find('cluster_state:ok'))
				return redis.call('incr', 'once')`, 0)
			for _, s := range subscriptions {
				got, err := s.ReceiveTimeout(Background, time.Second)
				if m, ok := got.(*redis.Message); !ok || m.Payload != fmt.Sprint(db) {
					t.Errorf("%v received %v (%v), want the message %d", s, got, err, db)
				}
			}
		}
	})
}

// The messages of a transaction's scripts may overtake its PUBLISH commands, but each kind keeps its order.
func TestTheOrderOfATransactionsMessages(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		s := n2.Client().Subscribe(Background, "ch")
		defer s.Close()
		if _, err := s.Receive(Background); err != nil {
			t.Fatal(err)
		}
		if _, err := n1.Client(inDB(1)).TxPipelined(Background, func(p redis.Pipeliner) error {
			for i := range 2 {
				p.Publish(Background, "ch", fmt.Sprint("command", i))
				p.Eval(Background, `return redis.call('publish', 'ch', ARGV[1])`, nil, fmt.Sprint("script", i))
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		next := map[string]int{}
		for range 4 {
			got, err := s.ReceiveTimeout(Background, time.Second)
			m, ok := got.(*redis.Message)
			if !ok {
				t.Fatalf("received %v (%v)", got, err)
			}
			kind := strings.TrimRight(m.Payload, "01")
			if want := fmt.Sprint(kind, next[kind]); m.Payload != want {
				t.Errorf("received %s, want %s", m.Payload, want)
			}
			next[kind]++
		}
	})
}
