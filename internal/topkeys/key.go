package topkeys

import (
	"bytes"
	"cmp"
	"slices"
)

// MaxCount is the most keys that a client may ask for.
const MaxCount = 100

// Key is a key with the amount by which it is ranked. Its JSON is a wire format.
type Key struct {
	DB     int    `json:"DB"`
	Name   []byte `json:"Name"`
	Type   string `json:"Type,omitempty"`
	Amount int64  `json:"Amount"` // bytes, or calls
}

func compareKeys(a, b Key) int {
	return cmp.Or(cmp.Compare(b.Amount, a.Amount), cmp.Compare(a.DB, b.DB), bytes.Compare(a.Name, b.Name))
}

// ranking keeps the keys with the highest amounts, in order.
type ranking struct {
	size int
	keys []Key
}

// admits reports whether add would keep a key.
func (r *ranking) admits(k Key) bool {
	return len(r.keys) < r.size || r.size > 0 && compareKeys(k, r.keys[len(r.keys)-1]) < 0
}

func (r *ranking) add(keys ...Key) {
	for _, k := range keys {
		if r.admits(k) {
			i, _ := slices.BinarySearchFunc(r.keys, k, compareKeys)
			r.keys = slices.Insert(r.keys, i, k)
			r.keys = r.keys[:min(len(r.keys), r.size)]
		}
	}
}
