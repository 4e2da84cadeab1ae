package membership

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func field(t *testing.T, c *redis.Client, section, name string) string {
	t.Helper()
	for line := range strings.Lines(Do(t, c, "INFO", section).(string)) {
		if v, ok := strings.CutPrefix(strings.TrimSpace(line), name+":"); ok {
			return v
		}
	}
	t.Fatalf("INFO %s has no %s", section, name)
	return ""
}

// Rows vanish on one node and are corrupted on another, unnoticed. A repair from either side restores them, and
// restores no deleted row.
func TestRepairRestoresMissingAndCorruptRows(t *testing.T) {
	for _, at := range []int{0, 1} { // requested on an intact node, and on the corrupt one
		t.Run(fmt.Sprint("asked of node ", at), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three()
				nodes := Clients(n1, n2, n3)
				keys := fillAndDelete(t, nodes, 1500, 100)
				w.Digests(nodes, 1500, 5*time.Second)
				for _, key := range keys[:1000] {
					n2.Life.Node.LoseRow([]byte(key))
				}
				for _, key := range keys[1200:1300] {
					if err := n3.Life.Node.CorruptRow([]byte(key)); err != nil {
						t.Fatal(err)
					}
				}
				Want(t, nodes[at], 32, "CLUSTER", "REPAIR") // 16 partitions with 2 other owners each
				if at == 0 {
					Want(t, nodes[2], 32, "CLUSTER", "REPAIR") // corruption in memory is detected locally
				}
				if at == 1 {
					Want(t, nodes[2], 2, "CLUSTER", "REPAIR", 0)
					Want(t, nodes[2], 32, "CLUSTER", "REPAIR")
				}
				w.Digests(nodes, 1500, 30*time.Second)
				for i, key := range keys {
					Want(t, nodes[i%3], key, "GET", key)
				}
				Want(t, nodes[0], 1500, "DBSIZE")
				Want(t, nodes[1], 0, "EXISTS", "gone0", "gone50", "gone99")
				if n := field(t, nodes[1], "repair", "repair_tree"); n != "1000" {
					t.Errorf("%s rows repaired", n)
				}
				if n := field(t, nodes[2], "stats", "unreadable_rows"); n == "0" {
					t.Error("no corrupt row was counted")
				}
				w.Eventually(30*time.Second, "the comparisons end", func() string {
					if due := field(t, nodes[at], "repair", "repair_due"); due != "0" {
						return due + " due"
					}
					return ""
				})
				rows := Do(t, nodes[at], "CLUSTER", "DIVERGENCE").([]any)
				if len(rows) != 2 || rows[0].([]any)[1] != int64(16) || rows[0].([]any)[3].(int64) < 0 {
					t.Errorf("divergence %v", rows)
				}
				for _, m := range w.All {
					if st := m.Status(); st.Compare.Doubtful+st.Compare.TwoValues != 0 || st.SiblingsKeys != 0 {
						t.Errorf("%s: %+v", m.Name, st.Compare)
					}
				}
			})
		})
	}
}

func fillAndDelete(t *testing.T, nodes []*redis.Client, keep, gone int) (keys []string) {
	set, del := []any{"MSET"}, []any{"DEL"}
	for i := range keep {
		key := fmt.Sprint("key", i)
		keys, set = append(keys, key), append(set, key, key)
	}
	for i := range gone {
		key := fmt.Sprint("gone", i)
		set, del = append(set, key, key), append(del, key)
	}
	Do(t, nodes[0], set...)
	Want(t, nodes[1], gone, del...)
	return keys
}

// Anti-entropy runs on its schedule without a request, and keeps rows that were written after a repair.
func TestAntiEntropyRunsOnSchedule(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.CompareEvery = time.Minute })
		nodes := Clients(n1, n2, n3)
		keys := fillAndDelete(t, nodes, 300, 10)
		for _, key := range keys[:200] {
			n1.Life.Node.LoseRow([]byte(key))
		}
		w.Digests(nodes, 300, 2*time.Minute)
		for i, key := range keys {
			Do(t, nodes[i%3], "SET", key, "again")
		}
		w.Digests(nodes, 300, 2*time.Minute)
		for i, key := range keys {
			Want(t, nodes[(i+1)%3], "again", "GET", key)
		}
		for _, m := range w.All {
			if st := m.Status(); st.SiblingsKeys != 0 || st.CompareAgeMs < 0 {
				t.Errorf("%s: %d keys with siblings, compared %d ms ago", m.Name, st.SiblingsKeys, st.CompareAgeMs)
			}
		}
	})
}

// Without a request, the default schedule does nothing for an hour.
func TestIdleClusterSkipsAntiEntropy(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		fillAndDelete(t, nodes, 100, 1)
		time.Sleep(Slowdown * 10 * time.Second)
		for _, m := range w.All {
			if st := m.Status(); st.Compare.Rows != 0 || st.CompareDue != 0 {
				t.Errorf("%s: %+v", m.Name, st.Compare)
			}
		}
	})
}
