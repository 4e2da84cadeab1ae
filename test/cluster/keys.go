package cluster

import (
	"crypto/rand"
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
)

// FillKeys writes the keys k0, k1 ... through a machine.
func (m *Machine) FillKeys(keys int) {
	m.W.T.Helper()
	if _, err := m.Client().Pipelined(Background, func(p redis.Pipeliner) error {
		for i := range keys {
			p.Set(Background, fmt.Sprint("k", i), i, 0)
		}
		return nil
	}); err != nil {
		m.W.T.Fatal(err)
	}
}

// SharesOf adds up the keys that some nodes show for a database in INFO.
func SharesOf(machines []*Machine, db int) (keys int64) {
	for _, m := range machines {
		keys += m.Status().Databases[db].Keys
	}
	return keys
}

func RandomValue(size int) []byte {
	value := make([]byte, size)
	_, _ = rand.Read(value)
	return value
}

// NumberedKey has numberedKeySize bytes.
func NumberedKey(i int) string { return fmt.Sprintf("key:%06d", i) }

// KeyOfEachThread returns a key in each of the spans of the most threads.
func KeyOfEachThread(prefix string) []string {
	keys := make([]string, ring.MaxSpans)
	for i, found := 0, 0; found < len(keys); i++ {
		key := fmt.Sprint(prefix, i)
		if at := ring.SpanIndex(ring.SlotOf([]byte(key)), len(keys)); keys[at] == "" {
			keys[at] = key
			found++
		}
	}
	return keys
}

// SetMany writes keys of all partitions, and returns the check that a node has them.
func SetMany(t *testing.T, c *redis.Client, prefix string) (check func(*Machine)) {
	t.Helper()
	for i := range 40 {
		Want(t, c, "OK", "SET", fmt.Sprint(prefix, i), i)
	}
	return func(m *Machine) {
		t.Helper()
		c := m.Client()
		for i := range 40 {
			Want(t, c, i, "GET", fmt.Sprint(prefix, i))
		}
	}
}
