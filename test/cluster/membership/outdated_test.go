package membership

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

const outdatedKeys = 200

// A node is restored from a copy whose keys have been deleted and collected since. While it starts, clients of all
// nodes read the keys and create them again. Nothing of the old keys may show, or act on the new ones.
func TestARestoredNodeDoesNotAffectKeysThatWereCreatedAgain(t *testing.T) {
	for name, prepare := range map[string]func(t *testing.T, c *redis.Client){"TTLs": setTTLs, "evictions": evictAll} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(func(o *node.Options) { o.MemoryPolicy = "allkeys-lru" })
				c := n1.Client()
				for i := range outdatedKeys {
					Do(t, c, "HSET", NumberedKey(i), "old", strings.Repeat("x", 900))
				}
				n2.Stop() // so that n3's evictions are not collected before the copy
				prepare(t, c)
				n3.Stop()
				old := n3.Snapshot()
				n2.Up()
				n3.Up()
				w.Together(10*time.Second, n1, n2, n3)
				for i := range outdatedKeys {
					Do(t, c, "DEL", NumberedKey(i))
				}
				w.AwaitRows(0, n1, n2, n3)

				n3.Stop()
				w.Net.SetLatency(func(from, to string) time.Duration {
					if from != Inside && to != Inside && (from == n3.IP || to == n3.IP) {
						return 30 * time.Millisecond
					}
					return 0
				})
				n3.Disk, n3.Opts.Restored = old, true
				Check(t, n3.Start())
				createAgain(t, n1, n2, n3)
				w.Settled(time.Minute, n1, n2, n3)
				time.Sleep(2 * time.Minute) // past the old deadline
				for i := range outdatedKeys {
					Everywhere(t, Clients(n1, n2, n3), 1, "HLEN", NumberedKey(i))
				}
			})
		})
	}
}

func setTTLs(t *testing.T, c *redis.Client) {
	for i := range outdatedKeys {
		Do(t, c, "EXPIRE", NumberedKey(i), 120)
	}
}

func evictAll(t *testing.T, c *redis.Client) {
	Do(t, c, "CONFIG", "SET", "maxmemory", 20_000)
	time.Sleep(5 * time.Second)
	Do(t, c, "CONFIG", "SET", "maxmemory", 0)
	if left := Do(t, c, "DBSIZE").(int64); left > outdatedKeys/2 {
		t.Fatalf("%d keys are not evicted", left)
	}
}

// createAgain gives each key a client. Half of them first read their key through the restored node. The others write at
// intervals, so that some meet each phase of that node's start.
func createAgain(t *testing.T, n1, n2, restored *Machine) {
	reader, writers := restored.Client(ManyConnections), Clients(n1, n2)
	var clients sync.WaitGroup
	for i := range outdatedKeys {
		clients.Go(func() {
			key := NumberedKey(i)
			if i%2 == 1 {
				time.Sleep(time.Duration(i) * 2 * time.Millisecond)
			} else if fields, err := reader.HLen(Background, key).Result(); err == nil && fields != 0 {
				t.Errorf("the deleted key %s has %d fields", key, fields)
			}
			if err := writers[i/2%2].HSet(Background, key, "new", i).Err(); err != nil {
				t.Errorf("%s: %v", key, err)
			}
		})
	}
	clients.Wait()
}
