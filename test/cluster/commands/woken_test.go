package commands

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func TestABlockedReadGetsAllStreamsThatATransactionFills(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		c := n2.Client()
		for _, key := range []string{"{x}a", "{x}b", "idle"} {
			Do(t, c, "XGROUP", "CREATE", key, "g", "$", "MKSTREAM")
			Do(t, c, "XGROUP", "CREATE", key, "h", "$")
		}
		var readers sync.WaitGroup
		for _, read := range [][]any{
			{"XREAD", "BLOCK", 2000, "STREAMS", "{x}a", "{x}b", "$", "$"},
			{"XREAD", "BLOCK", 2000, "STREAMS", "{x}a", "idle", "{x}b", "$", "$", "$"},
			{"XREADGROUP", "GROUP", "g", "c", "BLOCK", 2000, "STREAMS", "{x}a", "{x}b", ">", ">"},
			{"XREADGROUP", "GROUP", "h", "c", "BLOCK", 2000, "STREAMS", "idle", "{x}a", "{x}b", ">", ">", ">"},
		} {
			reader := n1.Client(Patient)
			readers.Go(func() {
				got, err := reader.Do(Background, read...).Result()
				if want := "map[{x}a:[[1-1 [f v]]] {x}b:[[1-1 [f v]]]]"; err != nil || fmt.Sprint(got) != want {
					t.Errorf("%v returns %v, %v", read, got, err)
				}
			})
		}
		time.Sleep(100 * time.Millisecond)
		tx := c.TxPipeline()
		tx.Do(Background, "XADD", "{x}a", "1-1", "f", "v")
		tx.Do(Background, "XADD", "{x}b", "1-1", "f", "v")
		_, err := tx.Exec(Background)
		Check(t, err)
		readers.Wait()
	})
}

func TestTheReplyOfABlockedMovePrecedesItsInvalidation(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		time.Sleep(3 * time.Second) // until the nodes see all writes
		for _, m := range w.All {
			from, to := "{t}from"+m.Name, "{t}to"+m.Name
			l := m.Line()
			for _, command := range []string{"HELLO 3", "CLIENT TRACKING ON", "LLEN " + to} {
				l.Ask(command)
			}
			l.Send("BLMOVE " + from + " " + to + " LEFT LEFT 0")
			time.Sleep(100 * time.Millisecond)
			Do(t, n2.Client(), "RPUSH", from, "job")
			l.Expect(time.Second, `$"job"`)
			if early := l.TakePushes(); len(early) > 0 {
				t.Errorf("%s: %v precedes the reply", m.Name, early)
			}
			time.Sleep(100 * time.Millisecond)
			l.Want("PING", "+PONG")
			if pushes := l.TakePushes(); len(pushes) != 1 {
				t.Errorf("%s: %v follows the reply", m.Name, pushes)
			}
		}
	})
}

// Each existing stream gives a new reader a turn, in each thread and again at each renewal.
func TestABlockedReadCostsInProportionToItsStreams(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		c := n1.Client(Patient)
		allocated := func(read ...any) uint64 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err := c.Do(Background, read...).Err()
			runtime.ReadMemStats(&after)
			if !errors.Is(err, redis.Nil) {
				t.Fatalf("%v returns %v", read[:4], err)
			}
			return after.TotalAlloc - before.TotalAlloc
		}
		const streams = 400
		for _, tag := range []string{"{slot}", "spread"} {
			keys := []any{"STREAMS"}
			fill := c.Pipeline()
			for i := range streams {
				keys = append(keys, fmt.Sprint(tag, i))
				fill.Do(Background, "XGROUP", "CREATE", keys[i+1], "g", "$", "MKSTREAM")
			}
			_, err := fill.Exec(Background)
			Check(t, err)
			for id, read := range map[string][]any{"$": {"XREAD"}, ">": {"XREADGROUP", "GROUP", "g", "c"}} {
				rest := slices.Concat(keys, slices.Repeat([]any{id}, streams))
				plain := allocated(slices.Concat(read, rest)...)
				blocked := allocated(slices.Concat(read, []any{"BLOCK", 200}, rest)...)
				if blocked > streams/8*plain {
					t.Errorf("%s of %s: %d bytes without BLOCK, and %d with it", read[0], tag, plain, blocked)
				}
			}
		}
	})
}

func TestAWokenReadInSeveralSlotsReturnsEachStreamOnceAndInOrder(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		w.AwaitReadiness(n1, n2, n3)
		c, l := n2.Client(), n1.Line()
		for _, key := range []string{"{x}a", "{x}b", "idle"} {
			Do(t, c, "XGROUP", "CREATE", key, "g", "$", "MKSTREAM")
		}
		l.Send("XREADGROUP GROUP g c BLOCK 0 STREAMS {x}b idle {x}a {x}b > > > >")
		time.Sleep(100 * time.Millisecond)
		tx := c.TxPipeline()
		tx.Do(Background, "XADD", "{x}a", "1-1", "f", "v")
		tx.Do(Background, "XADD", "{x}b", "1-2", "f", "v")
		_, err := tx.Exec(Background)
		Check(t, err)
		l.Expect(time.Second, `*[*[$"{x}b" *[*[$"1-2" *[$"f" $"v"]]]] *[$"{x}a" *[*[$"1-1" *[$"f" $"v"]]]]]`)

		l.Send("XREAD BLOCK 0 STREAMS {x}a idle {x}a 9-0 $ $")
		time.Sleep(100 * time.Millisecond)
		Do(t, c, "XADD", "{x}a", "2-1", "f", "v")
		l.Expect(time.Second, `*[*[$"{x}a" *[*[$"2-1" *[$"f" $"v"]]]]]`)
	})
}

// Each client has a turn on the last key, which has an element for each. None may take it while an earlier key has one.
func TestBlockedPopsEmptyTheirKeysInOrder(t *testing.T) {
	const keys = "{q}high {q}mid {q}low"
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		producer := n2.Client()
		for _, pop := range []struct{ command, push, count string }{
			{"BLPOP " + keys + " 2", "RPUSH", "LLEN"},
			{"BLMPOP 2 3 " + keys + " LEFT", "RPUSH", "LLEN"},
			{"BZPOPMIN " + keys + " 2", "ZADD", "ZCARD"},
			{"BZMPOP 2 3 " + keys + " MIN", "ZADD", "ZCARD"},
		} {
			for _, nodes := range [][]*Machine{{n1, n1}, {n1, n2}, {n3, n2}} {
				for _, n := range nodes {
					n.Line().Send(pop.command)
					time.Sleep(100 * time.Millisecond)
				}
				tx := producer.TxPipeline()
				for i, key := range []string{"{q}low", "{q}low", "{q}mid", "{q}high"} {
					if pop.push == "ZADD" {
						tx.Do(Background, pop.push, key, 0, i)
					} else {
						tx.Do(Background, pop.push, key, i)
					}
				}
				_, err := tx.Exec(Background)
				Check(t, err)
				time.Sleep(time.Second)
				for key, want := range map[string]int64{"{q}high": 0, "{q}mid": 0, "{q}low": 2} {
					if got := Do(t, producer, pop.count, key); got != want {
						t.Errorf("%s leaves %v elements in %s, want %d", pop.command, got, key, want)
					}
				}
				Do(t, producer, "DEL", "{q}high", "{q}mid", "{q}low")
			}
		}
	})
}

// Redis serves BZPOPMIN first, so BLPOP never meets the sorted set. Here their turns run on different nodes.
func TestABlockedPopPassesOverAKeyOfAnotherType(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		w.Net.SetLatency(func(_, _ string) time.Duration { return 5 * time.Millisecond })
		for i, m := range w.All {
			high, mid, low := "{q}high"+m.Name, "{q}mid"+m.Name, "{q}low"+m.Name
			keys := high + " " + mid + " " + low
			lists, sets, producer := m.Line(), w.All[(i+1)%3].Line(), n2.Line()
			served := func(key, item string) string { return fmt.Sprintf("*[$%q $%q]", key, item) }

			lists.Send("BLPOP " + keys + " 0")
			sets.Send("BZPOPMIN " + keys + " 0")
			time.Sleep(100 * time.Millisecond)
			for _, command := range []string{
				"MULTI", "ZADD " + high + " 1 x", "RPUSH " + low + " b", "RPUSH " + mid + " a", "EXEC",
			} {
				producer.Ask(command)
			}
			lists.Expect(time.Second, served(mid, "a"))
			sets.Expect(time.Second, fmt.Sprintf(`*[$%q $"x" $"1"]`, high))
		}
	})
}

// The client has a turn, but its key is a sorted set by the time that its command runs.
func TestABlockedPopKeepsWaitingIfItsKeyChangesType(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		for _, m := range w.All {
			w.Net.SetLatency(func(from, to string) time.Duration {
				if from == m.IP && to != Inside {
					return 100 * time.Millisecond
				}
				return 0
			})
			for _, other := range w.All {
				key := m.Name + other.Name
				waiter, producer := m.Line(), other.Line()
				waiter.Send("BLPOP " + key + " 0")
				time.Sleep(time.Second)
				producer.Ask("RPUSH " + key + " first")
				taken := producer.Ask("LPOP " + key)
				producer.Ask("ZADD " + key + " 1 x")
				if taken.Text != "first" {
					continue // the blocked client was faster
				}
				waiter.Expect(time.Second, "nothing")
				producer.Ask("DEL " + key)
				producer.Ask("RPUSH " + key + " second")
				waiter.Expect(time.Second, fmt.Sprintf(`*[$%q $"second"]`, key))
			}
		}
	})
}
