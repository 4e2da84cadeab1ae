package cluster

import (
	"fmt"
	"testing"
	"time"
)

// expireFields gives every second field of a hash, from the first on, a TTL.
func expireFields(t *testing.T, m *machine, key string, first int, ttl time.Duration) {
	args := []any{"HPEXPIRE", key, ttl.Milliseconds(), "FIELDS", pagedElements / 2}
	for i := first; i < pagedElements; i += 2 {
		args = append(args, fmt.Sprint("f", i))
	}
	do(t, m.client(), args...)
}

// The fields of a hash on disk expire and are reclaimed without being read, also while an owner is down. They do not
// come back with that owner.
func TestExpiredFieldsAreReclaimed(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(leastMemory)
		addElements(t, n1, "HSET", "h", hashField)
		expireFields(t, n1, "h", 0, 40*time.Second)
		expireFields(t, n1, "h", 1, 90*time.Second)
		begun := time.Now()
		w.pageOut(n1, n2, n3)
		c := n1.client()
		reclaimed := func(fields int64) {
			w.eventually(15*time.Second, "the fields are reclaimed", func() string {
				var n int64
				for _, m := range w.all {
					if m.life != nil {
						n += m.status().ExpiredFields
					}
				}
				if n != fields {
					return fmt.Sprint(n)
				}
				return ""
			})
		}
		before := n1.status().PageReads + n2.status().PageReads + n3.status().PageReads
		want(t, c, pagedElements, "HLEN", "h")
		want(t, c, 1, "EXISTS", "h")
		if n := n1.status().PageReads + n2.status().PageReads + n3.status().PageReads - before; n > 0 {
			t.Errorf("HLEN and EXISTS read %d pages before the first deadline", n)
		}
		if n := n1.status().Databases[0].FieldTTLs + n2.status().Databases[0].FieldTTLs +
			n3.status().Databases[0].FieldTTLs; n != 1 {
			t.Errorf("the nodes count %d hashes with field TTLs", n)
		}

		n3.kill()
		time.Sleep(time.Until(begun.Add(40 * time.Second)))
		want(t, c, pagedElements/2, "HLEN", "h")
		want(t, c, 0, "HEXISTS", "h", "f2")
		reclaimed(pagedElements / 2)
		n3.up()
		w.inSync(10*time.Second, n1, n2, n3)
		want(t, n3.client(), pagedElements/2, "HLEN", "h")

		time.Sleep(time.Until(begun.Add(90 * time.Second)))
		want(t, c, 0, "EXISTS", "h")
		want(t, c, "[filler]", "KEYS", "*")
		for range 20 {
			want(t, c, "filler", "RANDOMKEY")
		}
		reclaimed(pagedElements)
		want(t, c, 1, "DBSIZE")
	})
}

func TestFieldTTLsAreRefusedBelowLevel3(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three(atLevel2)
		c := n1.client()
		want(t, c, 1, "HSET", "h", "f", "v")
		wantError(t, c, "ERR hash field expiry needs feature level 3", "HEXPIRE", "h", 10, "FIELDS", 1, "f")
		want(t, c, "v", "HGET", "h", "f")
	})
}
