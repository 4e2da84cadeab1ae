package commands

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// Applications that use the same key names in different databases do not see each other's keys, through any node.
func TestDatabasesAreIsolated(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		zero, one, two := n1.Client(), n2.Client(Database(1)), n3.Client(Database(2))
		for db, c := range []*redis.Client{zero, one, two} {
			if err := c.MSet(Background, "name", db, "x", 1, "y", 2).Err(); err != nil {
				t.Fatal(err)
			}
		}
		fill(t, one, 3000, "only:%d", "v")
		Want(t, n3.Client(Database(1)), "1", "GET", "name")
		Want(t, n1.Client(Database(2)), "2", "GET", "name")
		Want(t, n3.Client(), "0", "GET", "name")

		told := "" // each owner has a share, so that sums over all nodes are right
		for _, m := range []*Machine{n1, n2, n3} {
			told += Do(t, m.Client(), "INFO", "keyspace").(string)
			Want(t, m.Client(), 3, "DBSIZE")
			Want(t, m.Client(Database(1)), 3003, "DBSIZE")
			Want(t, m.Client(Database(2)), 3, "DBSIZE")
			for _, c := range []*redis.Client{m.Client(), m.Client(Database(2))} {
				seen := scanned(t, []*redis.Client{c}, "*", 10, func(call int) {
					if call > 2000 {
						t.Fatal("SCAN is held up by the keys of other databases")
					}
				})
				if len(seen) != 3 {
					t.Errorf("SCAN shows %d keys", len(seen))
				}
				if key := Do(t, c, "RANDOMKEY").(string); !slices.Contains([]string{"name", "x", "y"}, key) {
					t.Errorf("RANDOMKEY answers %q", key)
				}
			}
		}
		if strings.Count(told, "db1:keys=1001,expires=0,avg_ttl=0") != 3 || strings.Count(told, "db2:keys=1,") != 3 {
			t.Errorf("INFO of all nodes says of db1: %s", told)
		}
		if seen := scanned(t, Clients(n1, n2, n3), "*", 10, nil); len(seen) != 3 {
			t.Errorf("SCAN at different nodes shows %d keys", len(seen))
		}

		Want(t, zero, "OK", "FLUSHDB")
		Want(t, zero, 0, "DBSIZE")
		Want(t, two, 3, "DBSIZE")
		Want(t, two, "OK", "FLUSHDB")
		Want(t, two, 0, "DBSIZE")
		Want(t, one, 3003, "DBSIZE")
		Want(t, zero, "OK", "FLUSHALL")
		Want(t, one, 0, "DBSIZE")
	})
}

// The keys of other databases lie in slots among those of database 0. A SCAN skips them and nothing else.
func TestScanSkipsOnlyOtherDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		fill(t, n1.Client(), 3000, "key:%d", "v")
		for db := 1; db < 16; db++ {
			fill(t, n2.Client(Database(db)), 20, "other:%d", "v")
		}
		for _, count := range []int64{1, 10, 1000} {
			if seen := scanned(t, Clients(n1, n2, n3), "*", count, nil); len(seen) != 3000 {
				t.Errorf("SCAN with COUNT %d shows %d keys of 3000", count, len(seen))
			}
		}
	})
}

func TestDBSizeIgnoresWritesToOtherDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WithThreads(4))
		fill(t, n1.Client(), 100, "key:%d", "v")
		var writers sync.WaitGroup
		defer writers.Wait()
		for db := 1; db < 16; db++ {
			c := n2.Client(Database(db))
			writers.Go(func() {
				for range 100 {
					c.MSet(Background, "a", 1, "b", 2)
					c.Del(Background, "a", "b")
				}
			})
		}
		clients := Clients(n1, n2, n3)
		for i := range 200 {
			Want(t, clients[i%3], 100, "DBSIZE")
		}
	})
}

// A subscriber to a database's events sees its keys under their own names.
func TestKeyspaceEventsPerDatabase(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Want(t, n1.Client(), "OK", "CONFIG", "SET", "notify-keyspace-events", "KA")
		s := n2.Client().PSubscribe(Background, "__keyspace@*")
		defer s.Close()
		if _, err := s.Receive(Background); err != nil {
			t.Fatal(err)
		}
		c := n3.Client(Database(1))
		Want(t, c, "OK", "SET", "a", "1")
		Want(t, c, 1, "MOVE", "a", "2")
		for _, event := range []string{
			"__keyspace@1__:a set", "__keyspace@2__:a move_to", "__keyspace@1__:a move_from",
		} {
			m, err := s.ReceiveMessage(Background)
			if err != nil || m.Channel+" "+m.Payload != event {
				t.Fatalf("heard %v, %v, want %s", m, err, event)
			}
		}
	})
}

// Workers move jobs with RPOPLPUSH, each to its own list, and finish them with a script that computes its keys.
// Meanwhile one node after another is killed. No job is lost.
func TestAReliableQueueInADatabaseWhileNodesDie(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		const jobs = 300
		nodes := []*redis.Client{n1.Client(Database(1)), n2.Client(Database(1)), n3.Client(Database(1))}
		for i := range jobs {
			if err := nodes[0].LPush(Background, "jobs", i).Err(); err != nil {
				t.Fatal(err)
			}
		}
		var workers sync.WaitGroup
		for n := range 4 {
			workers.Go(func() {
				own := fmt.Sprint("working:", n)
				for at := n; ; {
					job, err := nodes[at%3].LMove(Background, "jobs", own, "right", "left").Result()
					switch {
					case errors.Is(err, redis.Nil):
						return
					case err != nil: // it may be in the worker's list: see below
						at++
						time.Sleep(10 * time.Millisecond)
						continue
					}
					const finish = `redis.call('lrem', 'working:' .. ARGV[1], 1, ARGV[2]) return redis.call('incr', ` +
						`'done:' .. ARGV[2])`
					// if it is not finished it is in the list
					_ = nodes[at%3].Eval(Background, finish, nil, n, job).Err()
					time.Sleep(5 * time.Millisecond)
				}
			})
		}
		for _, m := range w.All {
			time.Sleep(100 * time.Millisecond)
			m.Kill()
			time.Sleep(300 * time.Millisecond)
			m.Up().Ready(10 * time.Second)
		}
		workers.Wait()
		found := map[string]bool{}
		for n := range 4 {
			for _, job := range Do(t, nodes[0], "LRANGE", fmt.Sprint("working:", n), 0, -1).([]any) {
				found[job.(string)] = true
			}
		}
		left := len(found)
		for _, key := range Do(t, nodes[1], "KEYS", "done:*").([]any) {
			found[strings.TrimPrefix(key.(string), "done:")] = true
		}
		if len(found) != jobs || left > jobs/4 {
			t.Errorf("%d of %d jobs are there, %d of them unfinished", len(found), jobs, left)
		}
	})
}
