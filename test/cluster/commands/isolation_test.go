package commands

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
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
		locked, without := InfoField(t, c, "stats", "transactions_locked"),
			InfoField(t, c, "stats", "transactions_without_locks")
		if locked == "0" || without != "0" {
			t.Errorf("%s of %s transactions ran without their locks", without, locked)
		}
	}
}

func threeClients(w *World) []*redis.Client {
	n1, n2, n3 := w.Three()
	return []*redis.Client{n1.Client(ManyConnections), n2.Client(ManyConnections), n3.Client(ManyConnections)}
}

func accountKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprint("account", i))
	}
	return keys
}

// sumInTransaction reads all keys in one MULTI.
func sumInTransaction(c *redis.Client, keys []string) (total int, err error) {
	replies, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
		for _, key := range keys {
			p.Get(Background, key)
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
	InBubble(t, func(t *testing.T, w *World) {
		nodes, keys := threeClients(w), accountKeys(12)
		transfer := func(tx *redis.Tx, from, to string) error {
			a, _ := tx.Get(Background, from).Int()
			b, _ := tx.Get(Background, to).Int()
			_, err := tx.TxPipelined(Background, func(p redis.Pipeliner) error {
				p.Set(Background, from, a-7, 0)
				p.Set(Background, to, b+7, 0)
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
				err := c.Watch(Background, func(tx *redis.Tx) error { return transfer(tx, from, to) }, from, to)
				if err != nil && !errors.Is(err, redis.TxFailedErr) {
					return err
				}
			}
			return nil
		})
		if total, err := sumInTransaction(nodes[0], keys); err != nil || total != 0 {
			t.Errorf("the total is %d in the end: %v", total, err)
		}
		if Do(t, nodes[0], "DBSIZE") == int64(0) {
			t.Error("no transfer was committed")
		}
	})
}

// Each transaction increments all keys, beginning with a different one, and so must find them equal.
func TestTransactionsInOppositeKeyOrdersAreSerialized(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes, keys := threeClients(w), accountKeys(6)
		const script = "return redis.call('incr', KEYS[1])"
		onEachNode(t, nodes, 50, func(c *redis.Client, id int) error {
			for range 3 {
				replies, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
					for i := range keys {
						key := keys[(id+i*(1+id%2*(len(keys)-2)))%len(keys)]
						if (id+i)%4 == 0 {
							p.Do(Background, "EVAL", script, 1, key)
						} else {
							p.Do(Background, "INCR", key)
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
		Want(t, nodes[0], 150, "GET", keys[0])
	})
}

// RENAME between slots takes several operations, and splits its transaction into segments.
func TestCommandsOverSeveralSlotsRunUnderTheLocksOfTheirTransaction(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := threeClients(w)
		onEachNode(t, nodes, 9, func(c *redis.Client, id int) error {
			for i := range 5 {
				value := strconv.Itoa(100*id + i)
				replies, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
					p.Do(Background, "SET", "a", value)
					p.Do(Background, "RENAME", "a", "b")
					p.Do(Background, "MOVE", "b", 2)
					p.Do(Background, "SELECT", 2)
					p.Do(Background, "GETDEL", "b")
					p.Do(Background, "SELECT", 0)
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
	InBubble(t, func(t *testing.T, w *World) {
		const script = "return redis.call('incrby', KEYS[1], 3)"
		const library = "#!lua name=lib\n" +
			"redis.register_function('add', function(k) return redis.call('incr', k[1]) end)"
		sha := redis.NewScript(script).Hash()
		replies, _ := threeClients(w)[1].TxPipelined(Background, func(p redis.Pipeliner) error {
			p.Do(Background, "EVALSHA", sha, 1, "n")
			p.Do(Background, "SCRIPT", "LOAD", script)
			p.Do(Background, "EVALSHA", sha, 1, "n")
			p.Do(Background, "FUNCTION", "LOAD", library)
			p.Do(Background, "FCALL", "add", 1, "n")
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

func TestReadingTheKeyspaceInATransactionLosesNoLock(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := threeClients(w)
		SetMany(t, nodes[0], "other")
		onEachNode(t, nodes, 6, func(c *redis.Client, _ int) error {
			_, err := c.TxPipelined(Background, func(p redis.Pipeliner) error {
				p.Incr(Background, "a")
				p.RandomKey(Background)
				p.Keys(Background, "*")
				p.DBSize(Background)
				p.Incr(Background, "b")
				return nil
			})
			return err
		})
	})
}
