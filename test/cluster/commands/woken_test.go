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

// Each existing stream gives a new reader a turn, and each run of its command reads all streams.
func TestABlockedReadCostsInProportionToItsStreams(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		c := n1.Client(Patient)
		allocated := func(tag string, streams int) uint64 {
			read := []any{"XREAD", "BLOCK", 200, "STREAMS"}
			fill := c.Pipeline()
			for i := range streams {
				key := fmt.Sprint(tag, streams, ":", i)
				fill.Do(Background, "XADD", key, "1-1", "f", "v")
				read = append(read, key)
			}
			_, err := fill.Exec(Background)
			Check(t, err)
			read = append(read, slices.Repeat([]any{"$"}, streams)...)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err = c.Do(Background, read...).Err()
			runtime.ReadMemStats(&after)
			if !errors.Is(err, redis.Nil) {
				t.Fatalf("XREAD of %d streams returns %v", streams, err)
			}
			return after.TotalAlloc - before.TotalAlloc
		}
		for _, tag := range []string{"{slot}", "spread"} {
			few, many := allocated(tag, 50), allocated(tag, 500)
			t.Log(tag, few, many)
			if many > 25*few {
				t.Errorf("%s: 50 streams allocate %d bytes, and 500 allocate %d", tag, few, many)
			}
		}
	})
}
