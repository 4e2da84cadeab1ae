package commands

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/ring"
	. "shoal/test/cluster"
)

func TestWriteIsReadableOnEveryNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 60 {
			Do(t, nodes[i%3], "SET", fmt.Sprint("k", i), fmt.Sprint("v", i))
		}
		for _, c := range nodes {
			for i := range 60 {
				Want(t, c, fmt.Sprint("v", i), "GET", fmt.Sprint("k", i))
			}
			Want(t, c, 60, "DBSIZE")
		}
	})
}

func TestLastPlainWriteWinsAcrossNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 90 {
			Do(t, nodes[i%3], "SET", fmt.Sprint("k", i%7), fmt.Sprint("v", i))
			Want(t, nodes[(i+1)%3], fmt.Sprint("v", i), "GET", fmt.Sprint("k", i%7))
		}
		for _, m := range w.All {
			if st := m.Status(); st.SiblingsKeys != 0 || st.Coord.Conflicts != 0 {
				t.Errorf("%s: %d keys with siblings, %d conflicts, without any fault",
					m.Name, st.SiblingsKeys, st.Coord.Conflicts)
			}
		}
	})
}

func TestADeletedKeyIsGoneOnEveryNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 10 {
			key := fmt.Sprint("k", i)
			Do(t, nodes[i%3], "SET", key, "v")
			Want(t, nodes[(i+1)%3], 1, "DEL", key)
			Want(t, nodes[(i+2)%3], 0, "DEL", key)
			for _, c := range nodes {
				Want(t, c, "<nil>", "GET", key)
				Want(t, c, 0, "EXISTS", key)
				Want(t, c, "none", "TYPE", key)
			}
		}
		Want(t, nodes[0], 0, "DBSIZE")
	})
}

func TestCommandsOnSeveralKeysReachAllTheirPartitions(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		set, get, del, answers := []any{"MSET"}, []any{"MGET"}, []any{"DEL"}, []any{}
		for i := range 50 {
			set = append(set, fmt.Sprint("k", i), i)
			get, del, answers = append(get, fmt.Sprint("k", i)), append(del, fmt.Sprint("k", i)), append(answers,
				strconv.Itoa(i))
		}
		Want(t, nodes[0], "OK", set...)
		Want(t, nodes[1], answers, get...)
		Want(t, nodes[2], []any{"0", nil, "0"}, "MGET", "k0", "none", "k0")
		Want(t, nodes[1], 51, append([]any{"EXISTS", "k0"}, del[1:]...)...)
		Want(t, nodes[2], 50, append(del, "none")...)
		Want(t, nodes[0], 0, "DBSIZE")
	})
}

func TestFlushEmptiesEveryNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for _, flush := range []string{"FLUSHALL", "FLUSHDB"} {
			for i := range 40 {
				Do(t, nodes[i%3], "SET", fmt.Sprint("k", i), "v")
			}
			Want(t, nodes[1], "OK", flush)
			for _, c := range nodes {
				Want(t, c, 0, "DBSIZE")
				Want(t, c, "<nil>", "GET", "k7")
			}
			Do(t, nodes[2], "SET", "k7", "after")
			Want(t, nodes[0], "after", "GET", "k7")
			Want(t, nodes[0], 1, "DBSIZE")
		}
	})
}

func TestAPipelineKeepsTheOrderOfEachKey(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		for at, c := range Clients(w.Three()) {
			p := c.Pipeline()
			var answers []string
			for i := range 100 {
				key, value := fmt.Sprint("p", at, i%5), fmt.Sprint(i)
				p.Set(Background, key, value, 0)
				p.Get(Background, key)
				answers = append(answers, "OK", value)
				if i%10 == 9 {
					p.Del(Background, key)
					p.Exists(Background, key)
					answers = append(answers, "1", "0")
				}
			}
			cmds, err := p.Exec(Background)
			if err != nil {
				t.Fatal(err)
			}
			for i, cmd := range cmds {
				if got := answerOf(cmd); got != answers[i] {
					t.Fatalf("command %d, %v, want %s", i, cmd, answers[i])
				}
			}
		}
	})
}

func answerOf(c redis.Cmder) string {
	switch c := c.(type) {
	case *redis.StatusCmd:
		return c.Val()
	case *redis.StringCmd:
		return c.Val()
	case *redis.IntCmd:
		return fmt.Sprint(c.Val())
	}
	return c.String()
}

func TestLargeValuesAreReplicated(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		value := strings.Repeat("0123456789abcdef", 5<<16/Slowdown) // 5 MiB: many fragments
		for i, c := range nodes {
			key := fmt.Sprint("large", i)
			Do(t, c, "SET", key, value)
			for _, other := range nodes {
				if got := Do(t, other, "GET", key); got != value {
					t.Fatalf("a value of %d bytes came back with %d", len(value), len(got.(string)))
				}
				Want(t, other, len(value), "STRLEN", key)
			}
		}
	})
}

// Every key is written by one client, which reads its own last write back, while others do the same everywhere.
func TestManyClientsAtOnce(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		var wg sync.WaitGroup
		for worker := range 12 {
			wg.Go(func() {
				for i := range 40 {
					key, value := fmt.Sprint("w", worker, "-", i%8), fmt.Sprint(i)
					if err := nodes[(worker+i)%3].Set(Background, key, value, 0).Err(); err != nil {
						t.Error(err)
					}
					if got, err := nodes[(worker+i+1)%3].Get(Background, key).Result(); got != value || err != nil {
						t.Errorf("%s reads %q, %v, want %s", key, got, err, value)
					}
				}
			})
		}
		wg.Wait()
		Want(t, nodes[0], 12*8, "DBSIZE")
	})
}

func TestAClusterClientFindsEveryKeysOwner(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		_, n2, _ := w.Three(func(o *node.Options) { o.N, o.R, o.W = 1, 1, 1 }) // each key on one node only
		c := w.ClusterClient(n2)
		for i := range 100 {
			if err := c.Set(Background, fmt.Sprint("k", i), i, 0).Err(); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 100 {
			if got := c.Get(Background, fmt.Sprint("k", i)).Val(); got != fmt.Sprint(i) {
				t.Fatalf("k%d is %q", i, got)
			}
		}
		p := c.Pipeline()
		for i := range 100 {
			p.Incr(Background, fmt.Sprint("no such command", i))
			p.Get(Background, fmt.Sprint("k", i))
		}
		cmds, _ := p.Exec(Background)
		for i := 1; i < len(cmds); i += 2 {
			if got := answerOf(cmds[i]); got != fmt.Sprint(i/2) {
				t.Fatalf("in a pipeline k%d is %q", i/2, got)
			}
		}
		for _, m := range w.All {
			if st := m.Status(); st.Coord.Forwarded != 0 || st.OwnKeys == 0 {
				t.Errorf("%s forwarded %d operations of a client that knows the owners, and holds %d keys",
					m.Name, st.Coord.Forwarded, st.OwnKeys)
			}
		}
	})
}

func TestAllNodesReportSameSlots(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		first := fmt.Sprint(Do(t, nodes[0], "CLUSTER", "SLOTS"))
		ids := map[any]bool{}
		for _, c := range nodes {
			if got := fmt.Sprint(Do(t, c, "CLUSTER", "SLOTS")); got != first {
				t.Errorf("slots differ:\n%s\n%s", first, got)
			}
			id := Do(t, c, "CLUSTER", "MYID")
			ids[id] = true
			text := Do(t, c, "CLUSTER", "NODES").(string)
			if strings.Count(text, "\n") != 3 || !strings.Contains(text, id.(string)+" 10.0.0.") ||
				!strings.Contains(text, "myself,master") {
				t.Errorf("CLUSTER NODES:\n%s", text)
			}
			next := int64(0)
			for _, r := range Do(t, c, "CLUSTER", "SLOTS").([]any) {
				r := r.([]any) // first, last, owners
				if r[0] != next || len(r) != 2+3 {
					t.Fatalf("the range from %d begins at %d and has %d owners", next, r[0], len(r)-2)
				}
				next = r[1].(int64) + 1
			}
			if next != ring.Slots {
				t.Errorf("slots end at %d", next)
			}
			shards, err := c.ClusterShards(Background).Result()
			if err != nil || len(shards) != 3 {
				t.Errorf("%d shards, %v", len(shards), err)
			}
		}
		if len(ids) != 3 {
			t.Errorf("ids: %v", ids)
		}
	})
}

func TestKeysOfASlotAreCounted(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		for i := range 5 {
			Do(t, nodes[0], "SET", fmt.Sprint("{tag}", i), "v")
		}
		slot := Do(t, nodes[1], "CLUSTER", "KEYSLOT", "{tag}")
		for _, c := range nodes {
			Want(t, c, 5, "CLUSTER", "COUNTKEYSINSLOT", slot)
		}
	})
}

func TestReadOnlyConnectionsReadAndWrite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		Do(t, n1.Client(), "SET", "k", "v")
		time.Sleep(time.Second)
		c := n2.Client(func(o *redis.Options) { o.PoolSize = 1 })
		Want(t, c, "OK", "READONLY")
		Want(t, c, "v", "GET", "k")
		Want(t, c, "OK", "SET", "k", "w")
		Want(t, c, "OK", "READWRITE")
		Want(t, c, "w", "GET", "k")
	})
}

func TestBothProtocolsWork(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		for _, version := range []int{2, 3} {
			c := n1.Client(func(o *redis.Options) { o.Protocol = version })
			Do(t, c, "SET", "k", version)
			Want(t, c, version, "GET", "k")
			if slices.Contains([]string{"", "0"}, InfoField(t, c, "server", "redis_version")) {
				t.Error("no version")
			}
		}
	})
}
