package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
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
					pipe.Do(background, args...)
				} else if _, err := pipe.Exec(background); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

// holdNoValues waits until the machines store at most a number of rows each, and no more than a marker of each.
func (w *world) holdNoValues(rows int64, machines ...*machine) {
	w.t.Helper()
	const markerBytes = 150
	begun := time.Now()
	defer func() {
		st := machines[0].status()
		w.t.Logf("%v: %d rows, %d tombstones, %d bytes", time.Since(begun), st.Rows, st.Tombstones, st.StoredBytes)
	}()
	busy := clients(machines...)
	w.eventually(10*time.Second, "the expired values are gone", func() string {
		for _, c := range busy { // an idle node visits its partitions rarely
			do(w.t, c, "EXISTS", "any")
		}
		for _, m := range machines {
			if st := m.status(); st.Rows > rows || st.StoredBytes > rows*markerBytes {
				return fmt.Sprintf("%s has %d rows of %d bytes", m.name, st.Rows, st.StoredBytes)
			}
		}
		return ""
	})
}

func TestExpiredValuesGoWhileANodeIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n3.kill()
		time.Sleep(2 * time.Second)
		writeEachKind(t, n1.client(), "")
		w.holdNoValues(int64(len(expiringKinds)-1)*expiringPerKind, n1, n2) // a pipelined string leaves nothing
		n3.up()
		w.inSync(10*time.Second, n1, n2, n3)
		w.holdNoValues(0, n1, n2, n3)
	})
}

func TestAStrongDatabaseKeepsNothingThatExpiredWhileANodeIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := standaloneCluster(w)
		all[2].kill()
		time.Sleep(3 * time.Second)
		writeEachKind(t, all[0].client(), "")
		w.eventually(7*time.Second, "the leader has removed every key", func() string {
			a, b := all[0].status(), all[1].status()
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4", joining("n1")).up()
		w.together(30*time.Second, n1, n2, n3, n4)
		do(t, n1.client(), "HSET", "kept", "a", 1, "b", 2)
		do(t, n1.client(), "EXPIRE", "kept", 8)
		time.Sleep(4 * time.Second)
		for _, a := range []*machine{n1, n2} {
			w.net.CutBoth(a.ip, n3.ip)
			w.net.CutBoth(a.ip, n4.ip)
		}
		time.Sleep(3 * time.Second)
		want(t, n3.client(), 1, "PERSIST", "kept")
		writeEachKind(t, n1.client(), "left ")
		writeEachKind(t, n3.client(), "right ")
		w.holdNoValues(int64(len(expiringKinds)-1)*expiringPerKind+1, n1, n2, n3, n4)
		want(t, n1.client(), 0, "HLEN", "kept")
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3, n4)
		w.settled(30*time.Second, n1, n2, n3, n4)
		keys := int64(0)
		for _, m := range []*machine{n1, n2, n3, n4} {
			keys += m.status().OwnKeys
		}
		if keys != 3 {
			t.Errorf("%d owners hold the key before any read", keys)
		}
		want(t, n1.client(), 2, "HLEN", "kept")
	})
}

// Each expired field invalidates its hash no later than an expired key is invalidated, on every node.
func TestExpiredFieldsAreInvalidatedAsPromptlyAsKeys(t *testing.T) {
	for name, changes := range map[string][]change{"merging": nil, "strong": {standalone}} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				n1, n2, n3 := w.three(changes...)
				w.awaitReadiness(n1, n2, n3)
				invalidateFields(t, n1.client(), n1.cacher(""), n2.cacher(""), n3.cacher(""))
			})
		})
	}
}

func invalidateFields(t *testing.T, c *redis.Client, cachers ...*cacher) {
	hashes, keys := []string{"{t}small", "{t}large"}, []string{"{t}first", "{t}second"}
	do(t, c, "HSET", hashes[0], "first", 1, "second", 2, "lasting", 3)
	do(t, c, "HSET", hashes[1], "first", 1, "second", 2, "lasting", strings.Repeat("x", 5000))
	for i, key := range keys {
		deadline := time.Now().UnixMilli() + 1000 + 600*int64(i)
		do(t, c, "SET", key, "v", "PXAT", deadline)
		for _, hash := range hashes {
			do(t, c, "HPEXPIREAT", hash, deadline, "FIELDS", 1, key[3:])
		}
	}
	time.Sleep(100 * time.Millisecond)
	for _, key := range keys {
		for _, x := range cachers {
			x.get(key)
			for _, hash := range hashes {
				x.kept[hash] = fmt.Sprint(x.ask("HLEN " + hash))
			}
		}
		for _, x := range cachers {
			for limit := time.Now().Add(5 * time.Second); x.kept[key] != "" && time.Now().Before(limit); x.ask("PING") {
				time.Sleep(20 * time.Millisecond)
			}
			time.Sleep(20 * time.Millisecond)
			x.ask("PING")
			if len(x.kept) > 0 {
				t.Fatalf("after %s has expired, a client keeps %v", key, x.kept)
			}
		}
	}
}
