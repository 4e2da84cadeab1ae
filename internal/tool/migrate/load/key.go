package load

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/dustin/go-humanize"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
	"shoal/ring"
)

// key is the current key of a file.
type key struct {
	rdb.Record
	file   *rdb.File
	target int

	// measure sets these fields.
	pieces  int
	last    rdb.Value // the last piece, which is all of most keys
	bytes   int
	largest int   // the bytes of the largest argument that writing the key takes
	emptyAt int64 // when its last element expires, or never
}

// never is the deadline of what has no TTL.
const never = math.MaxInt64

// deadline returns when a measured key disappears, by its own TTL or by those of all its fields.
func (k *key) deadline() int64 { return min(cmp.Or(k.Expiry, never), k.emptyAt) }

// lastDeadline returns when the last element of a piece expires.
func lastDeadline(v *rdb.Value) int64 {
	if len(v.Deadlines) == 0 || slices.Contains(v.Deadlines, 0) {
		return never
	}
	return slices.Max(v.Deadlines)
}

func (k *key) String() string { return keyName(k.Name, k.DB) }

func keyName(name []byte, db int) string { return fmt.Sprintf("key %.100q in database %d", name, db) }

func size(bytes int) string { return humanize.IBytes(uint64(bytes)) }

// measure reads the value once.
func (k *key) measure() error {
	count := func(items [][]byte) {
		for _, x := range items {
			k.bytes, k.largest = k.bytes+len(x), max(k.largest, len(x))
		}
	}
	return k.file.Pieces(func(v rdb.Value) error {
		k.pieces, k.last = k.pieces+1, v
		k.emptyAt = max(k.emptyAt, lastDeadline(&v))
		count(v.Items)
		if v.Stream != nil {
			for _, e := range v.Stream.Entries {
				count(e.Fields)
			}
			if len(v.Stream.Groups) > 0 {
				count([][]byte{groupsOf(v.Stream)})
			}
		}
		return nil
	})
}

// isEmpty reports whether the key is a collection without elements, which Redis does not load either.
func (k *key) isEmpty() bool {
	return len(k.last.Items) == 0 && k.Kind != rdb.Streams && k.Kind != rdb.Array
}

// obstacle returns why the key cannot be imported, or no class.
func (k *key) obstacle(l Limits) (_ Class, reason string) {
	switch {
	case k.target >= ring.Databases && k.DB < ring.Databases:
		return rewrite.ExtraDatabases, fmt.Sprintf("--db gives its number to another: map it with --db %d=N", k.DB)
	case k.target >= ring.Databases:
		return rewrite.ExtraDatabases, fmt.Sprintf("shoal has no such database: map it with --db %d=N", k.DB)
	case k.Kind == rdb.Module:
		return rewrite.Modules, fmt.Sprintf("shoal does not have the module type %s", k.last.Items[0])
	case k.Kind == rdb.Array:
		return rewrite.Arrays, "shoal does not have the array type"
	case len(k.Name) > types.MaxKey:
		return Oversized, "its name is longer than " + size(types.MaxKey)
	case k.largest > l.argument():
		return Oversized, fmt.Sprintf(
			"it has a value of %s, and proto-max-bulk-len and client-query-buffer-limit allow %s",
			size(k.largest), size(l.argument()))
	case k.bytes > l.key():
		return Oversized, fmt.Sprintf("it has %s, and the limit for one key is %s", size(k.bytes), size(l.key()))
	}
	return "", ""
}
