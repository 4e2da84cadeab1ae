package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// expiringKinds has the usual ways to write a key with a TTL. Each list is sent as one pipeline.
var expiringKinds = map[string][]string{
	"string":       {"SET k VALUE", "PEXPIRE k 2000"},
	"string later": {"SET k VALUE", "", "PEXPIRE k 2000"},
	"hash":         {"HSET k a VALUE b VALUE c VALUE", "PEXPIRE k 2000"},
	"large hash":   {"HSET k a VALUE b VALUE c VALUE d VALUE e VALUE", "PEXPIRE k 2000"},
	"counter":      {"INCR k", "PEXPIRE k 2000"},
}

const expiringPerKind = 20

// writeEachKind writes keys of each kind. An empty command ends a pipeline.
func writeEachKind(t *testing.T, c redis.Cmdable, prefix string) {
	for kind, commands := range expiringKinds {
		for i := range expiringPerKind {
			pipe := c.Pipeline()
			for _, command := range append(commands, "") {
				var args []any
				for _, word := range strings.Fields(strings.ReplaceAll(command, "VALUE", strings.Repeat("x", 1000))) {
					args = append(args, word)
				}
				if len(args) > 0 {
					args[1] = fmt.Sprint(prefix, kind, i)
					pipe.Do(Background, args...)
				} else if _, err := pipe.Exec(Background); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

// holdNoValues waits until the machines store at most a number of rows each, and no more than a marker of each.
func holdNoValues(w *World, rows int64, machines ...*Machine) {
	w.T.Helper()
	const markerBytes = 150
	begun := time.Now()
	defer func() {
		st := machines[0].Status()
		w.T.Logf("%v: %d rows, %d tombstones, %d bytes", time.Since(begun), st.Rows, st.Tombstones, st.StoredBytes)
	}()
	busy := Clients(machines...)
	w.Eventually(10*time.Second, "the expired values are gone", func() string {
		for _, c := range busy { // an idle node visits its partitions rarely
			Do(w.T, c, "EXISTS", "any")
		}
		for _, m := range machines {
			if st := m.Status(); st.Rows > rows || st.StoredBytes > rows*markerBytes {
				return fmt.Sprintf("%s has %d rows of %d bytes", m.Name, st.Rows, st.StoredBytes)
			}
		}
		return ""
	})
}

func TestExpiredValuesGoWhileANodeIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n3.Kill()
		time.Sleep(2 * time.Second)
		writeEachKind(t, n1.Client(), "")
		holdNoValues(w, int64(len(expiringKinds)-1)*expiringPerKind, n1, n2) // a pipelined string leaves nothing
		n3.Up()
		w.InSync(10*time.Second, n1, n2, n3)
		holdNoValues(w, 0, n1, n2, n3)
	})
}

func TestAStrongDatabaseKeepsNothingThatExpiredWhileANodeIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := StandaloneCluster(w)
		all[2].Kill()
		time.Sleep(3 * time.Second)
		writeEachKind(t, all[0].Client(), "")
		w.Eventually(7*time.Second, "the leader has removed every key", func() string {
			a, b := all[0].Status(), all[1].Status()
			removed := a.StrongStats.Expired + b.StrongStats.Expired
			if int(removed) != len(expiringKinds)*expiringPerKind || a.Tombstones+b.Tombstones > 0 {
				return fmt.Sprintf("%d keys are removed, %d tombstones", removed, a.Tombstones+b.Tombstones)
			}
			return ""
		})
	})
}

// Each half of an even split drops the values that expire, and gets back the one whose TTL the other half has removed.
func TestBothHalvesOfAnEvenSplitDropExpiredValues(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1")).Up()
		w.Together(30*time.Second, n1, n2, n3, n4)
		Do(t, n1.Client(), "HSET", "kept", "a", 1, "b", 2)
		Do(t, n1.Client(), "EXPIRE", "kept", 8)
		time.Sleep(4 * time.Second)
		for _, a := range []*Machine{n1, n2} {
			w.Net.CutBoth(a.IP, n3.IP)
			w.Net.CutBoth(a.IP, n4.IP)
		}
		time.Sleep(3 * time.Second)
		Want(t, n3.Client(), 1, "PERSIST", "kept")
		writeEachKind(t, n1.Client(), "left ")
		writeEachKind(t, n3.Client(), "right ")
		holdNoValues(w, int64(len(expiringKinds)-1)*expiringPerKind+1, n1, n2, n3, n4)
		Want(t, n1.Client(), 0, "HLEN", "kept")
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3, n4)
		w.Settled(30*time.Second, n1, n2, n3, n4)
		keys := int64(0)
		for _, m := range []*Machine{n1, n2, n3, n4} {
			keys += m.Status().OwnKeys
		}
		if keys != 3 {
			t.Errorf("%d owners hold the key before any read", keys)
		}
		Want(t, n1.Client(), 2, "HLEN", "kept")
	})
}

// Each expired field invalidates its hash no later than an expired key is invalidated, on every node.
func TestExpiredFieldsAreInvalidatedAsPromptlyAsKeys(t *testing.T) {
	for name, changes := range map[string][]Change{"merging": nil, "strong": {Standalone}} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(changes...)
				w.AwaitReadiness(n1, n2, n3)
				invalidateFields(t, n1.Client(), n1.Cacher(""), n2.Cacher(""), n3.Cacher(""))
			})
		})
	}
}

func invalidateFields(t *testing.T, c *redis.Client, cachers ...*Cacher) {
	hashes, keys := []string{"{t}small", "{t}large"}, []string{"{t}first", "{t}second"}
	Do(t, c, "HSET", hashes[0], "first", 1, "second", 2, "lasting", 3)
	Do(t, c, "HSET", hashes[1], "first", 1, "second", 2, "lasting", strings.Repeat("x", 5000))
	for i, key := range keys {
		deadline := time.Now().UnixMilli() + 1000 + 600*int64(i)
		Do(t, c, "SET", key, "v", "PXAT", deadline)
		for _, hash := range hashes {
			Do(t, c, "HPEXPIREAT", hash, deadline, "FIELDS", 1, key[3:])
		}
	}
	time.Sleep(100 * time.Millisecond)
	for _, key := range keys {
		for _, x := range cachers {
			x.Get(key)
			for _, hash := range hashes {
				x.Kept[hash] = fmt.Sprint(x.Ask("HLEN " + hash))
			}
		}
		for _, x := range cachers {
			for limit := time.Now().Add(5 * time.Second); x.Kept[key] != "" && time.Now().Before(limit); x.Ask("PING") {
				time.Sleep(20 * time.Millisecond)
			}
			time.Sleep(20 * time.Millisecond)
			x.Ask("PING")
			if len(x.Kept) > 0 {
				t.Fatalf("after %s has expired, a client keeps %v", key, x.Kept)
			}
		}
	}
}
