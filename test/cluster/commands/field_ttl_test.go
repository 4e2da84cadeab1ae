package commands

import (
	"fmt"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// expireFields gives every second field of a hash, from the first on, a TTL.
func expireFields(t *testing.T, m *Machine, key string, first int, ttl time.Duration) {
	args := []any{"HPEXPIRE", key, ttl.Milliseconds(), "FIELDS", PagedElements / 2}
	for i := first; i < PagedElements; i += 2 {
		args = append(args, fmt.Sprint("f", i))
	}
	Do(t, m.Client(), args...)
}

// The fields of a hash on disk expire and are reclaimed without being read, also while an owner is down. They do not
// come back with that owner.
func TestExpiredFieldsAreReclaimed(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(LeastMemory)
		AddElements(t, n1, "HSET", "h", HashField)
		expireFields(t, n1, "h", 0, 40*time.Second)
		expireFields(t, n1, "h", 1, 90*time.Second)
		begun := time.Now()
		w.PageOut(n1, n2, n3)
		c := n1.Client()
		reclaimed := func(fields int64) {
			w.Eventually(15*time.Second, "the fields are reclaimed", func() string {
				var n int64
				for _, m := range w.All {
					if m.Life != nil {
						n += m.Status().ExpiredFields
					}
				}
				if n != fields {
					return fmt.Sprint(n)
				}
				return ""
			})
		}
		before := n1.Status().PageReads + n2.Status().PageReads + n3.Status().PageReads
		Want(t, c, PagedElements, "HLEN", "h")
		Want(t, c, 1, "EXISTS", "h")
		if n := n1.Status().PageReads + n2.Status().PageReads + n3.Status().PageReads - before; n > 0 {
			t.Errorf("HLEN and EXISTS read %d pages before the first deadline", n)
		}
		if n := n1.Status().Databases[0].FieldTTLs + n2.Status().Databases[0].FieldTTLs +
			n3.Status().Databases[0].FieldTTLs; n != 1 {
			t.Errorf("the nodes count %d hashes with field TTLs", n)
		}

		n3.Kill()
		time.Sleep(time.Until(begun.Add(40 * time.Second)))
		Want(t, c, PagedElements/2, "HLEN", "h")
		Want(t, c, 0, "HEXISTS", "h", "f2")
		reclaimed(PagedElements / 2)
		n3.Up()
		w.InSync(10*time.Second, n1, n2, n3)
		Want(t, n3.Client(), PagedElements/2, "HLEN", "h")

		time.Sleep(time.Until(begun.Add(90 * time.Second)))
		Want(t, c, 0, "EXISTS", "h")
		Want(t, c, "[filler]", "KEYS", "*")
		for range 20 {
			Want(t, c, "filler", "RANDOMKEY")
		}
		reclaimed(PagedElements)
		Want(t, c, 1, "DBSIZE")
	})
}

func TestFieldTTLsAreRefusedBelowLevel3(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three(AtLevel2)
		c := n1.Client()
		Want(t, c, 1, "HSET", "h", "f", "v")
		WantError(t, c, "ERR hash field expiry needs feature level 3", "HEXPIRE", "h", 10, "FIELDS", 1, "f")
		Want(t, c, "v", "HGET", "h", "f")
	})
}
