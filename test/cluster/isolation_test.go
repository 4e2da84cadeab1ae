package cluster

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"
)

// onEachNode runs work on the given number of connections, which are spread over three nodes, and then requires that
// every transaction had all of its locks.
func onEachNode(t *testing.T, nodes []*redis.Client, connections int, work func(c *redis.Client, id int) error) {
	t.Helper()
	var all sync.WaitGroup
	for id := range connections {
		all.Go(func() {
			if err := work(nodes[id%len(nodes)], id); err != nil {
				t.Errorf("connection %d: %v", id, err)
			}
		})
	}
	all.Wait()
	for _, c := range nodes {
		locked, without := infoField(t, c, "stats", "transactions_locked"),
			infoField(t, c, "stats", "transactions_without_locks")
		if locked == "0" || without != "0" {
			t.Errorf("%s of %s transactions ran without their locks", without, locked)
		}
	}
}

func manyConnections(o *redis.Options) { o.PoolSize = 50 }

func threeClients(w *world) []*redis.Client {
	n1, n2, n3 := w.three()
	return []*redis.Client{n1.client(manyConnections), n2.client(manyConnections), n3.client(manyConnections)}
}

func accountKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprint("account", i))
	}
	return keys
}

// sumInTransaction reads all keys in one MULTI.
func sumInTransaction(c *redis.Client, keys []string) (total int, err error) {
	replies, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
		for _, key := range keys {
			p.Get(background, key)
		}
		return nil
	})
	for _, r := range replies {
		n, _ := r.(*redis.StringCmd).Int()
		total += n
	}
	if errors.Is(err, redis.Nil) {
		err = nil
	}
	return total, err
}

func TestTransfersBetweenSlotsKeepTheirTotal(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes, keys := threeClients(w), accountKeys(12)
		transfer := func(tx *redis.Tx, from, to string) error {
			a, _ := tx.Get(background, from).Int()
			b, _ := tx.Get(background, to).Int()
			_, err := tx.TxPipelined(background, func(p redis.Pipeliner) error {
				p.Set(background, from, a-7, 0)
				p.Set(background, to, b+7, 0)
				return nil
			})
			return err
		}
		onEachNode(t, nodes, 50, func(c *redis.Client, id int) error {
			for i := range 6 {
				if id%5 == 0 {
					if total, err := sumInTransaction(c, keys); err != nil || total != 0 {
						return fmt.Errorf("the total is %d: %w", total, err)
					}
					continue
				}
				from, to := keys[(id+i)%len(keys)], keys[(id+i+1+id%11)%len(keys)]
				err := c.Watch(background, func(tx *redis.Tx) error { return transfer(tx, from, to) }, from, to)
				if err != nil && !errors.Is(err, redis.TxFailedErr) {
					return err
				}
			}
			return nil
		})
		if total, err := sumInTransaction(nodes[0], keys); err != nil || total != 0 {
			t.Errorf("the total is %d in the end: %v", total, err)
		}
		if do(t, nodes[0], "DBSIZE") == int64(0) {
			t.Error("no transfer was committed")
		}
	})
}

// Each transaction increments all keys, beginning with a different one, and so must find them equal.
func TestTransactionsInOppositeKeyOrdersAreSerialized(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes, keys := threeClients(w), accountKeys(6)
		const script = "return redis.call('incr', KEYS[1])"
		onEachNode(t, nodes, 50, func(c *redis.Client, id int) error {
			for range 3 {
				replies, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
					for i := range keys {
						key := keys[(id+i*(1+id%2*(len(keys)-2)))%len(keys)]
						if (id+i)%4 == 0 {
							p.Do(background, "EVAL", script, 1, key)
						} else {
							p.Do(background, "INCR", key)
						}
					}
					return nil
				})
				if err != nil {
					return err
				}
				for _, r := range replies {
					if r.(*redis.Cmd).Val() != replies[0].(*redis.Cmd).Val() {
						return fmt.Errorf("interleaved: %v", replies)
					}
				}
			}
			return nil
		})
		want(t, nodes[0], 150, "GET", keys[0])
	})
}

// RENAME between slots takes several operations, and splits its transaction into segments.
func TestCommandsOverSeveralSlotsRunUnderTheLocksOfTheirTransaction(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := threeClients(w)
		onEachNode(t, nodes, 9, func(c *redis.Client, id int) error {
			for i := range 5 {
				value := strconv.Itoa(100*id + i)
				replies, err := c.TxPipelined(background, func(p redis.Pipeliner) error {
					p.Do(background, "SET", "a", value)
					p.Do(background, "RENAME", "a", "b")
					p.Do(background, "MOVE", "b", 2)
					p.Do(background, "SELECT", 2)
					p.Do(background, "GETDEL", "b")
					p.Do(background, "SELECT", 0)
					return nil
				})
				if err != nil || replies[4].(*redis.Cmd).Val() != value {
					return fmt.Errorf("%v: %w", replies, err)
				}
			}
			return nil
		})
	})
}

func TestAScriptIsLoadedAndCalledInOneTransaction(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const script = "return redis.call('incrby', KEYS[1], 3)"
		const library = "#!lua name=lib\n" +
			"redis.register_function('add', function(k) return redis.call('incr', k[1]) end)"
		sha := redis.NewScript(script).Hash()
		replies, _ := threeClients(w)[1].TxPipelined(background, func(p redis.Pipeliner) error {
			p.Do(background, "EVALSHA", sha, 1, "n")
			p.Do(background, "SCRIPT", "LOAD", script)
			p.Do(background, "EVALSHA", sha, 1, "n")
			p.Do(background, "FUNCTION", "LOAD", library)
			p.Do(background, "FCALL", "add", 1, "n")
			return nil
		})
		if err := replies[0].Err(); !redis.HasErrorPrefix(err, "NOSCRIPT") {
			t.Errorf("before SCRIPT LOAD: %v", err)
		}
		for i, answer := range []any{sha, int64(3), "lib", int64(4)} {
			if got := replies[1+i].(*redis.Cmd); got.Val() != answer {
				t.Errorf("%v, want %v", got, answer)
			}
		}
	})
}
