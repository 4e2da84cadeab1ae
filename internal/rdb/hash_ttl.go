package rdb

import (
	"encoding/binary"
	"math"
	"strconv"
)

// The forms of hashes with field TTLs. Valkey 9 has a form of its own.
const (
	hashOfValkey      = 22 // each field and value is followed by an 8-byte deadline, or -1
	hashWithDeadlines = 24 // the earliest deadline; each field is preceded by its distance from that plus one, or 0
	timedOfListpack   = 25 // the earliest deadline; a listpack of field, value, and deadline or 0
)

// deadlinesVersion is that of Redis 7.4, which introduced field TTLs.
const deadlinesVersion = 12

// appendTimedHash appends a hash that has Deadlines, without the footer.
func (v *Value) appendTimedHash(b []byte) []byte {
	first := int64(math.MaxInt64)
	for _, at := range v.Deadlines {
		if at != 0 {
			first = min(first, at)
		}
	}
	b = appendLength(binary.LittleEndian.AppendUint64(append(b, hashWithDeadlines), uint64(first)), len(v.Deadlines))
	for i, at := range v.Deadlines {
		if at != 0 {
			at -= first - 1
		}
		b = appendLength(b, int(at))
		for _, item := range v.Items[2*i : 2*i+2] {
			b = append(appendLength(b, len(item)), item...)
		}
	}
	return b
}

// timedHash reads a hash of one of the forms above.
func (r *reader) timedHash(form byte, out *pieces) {
	first := int64(0)
	if form != hashOfValkey {
		first = r.number(8)
	}
	if form == timedOfListpack {
		r.timedPacked(r.listpack(r.text()), out)
		return
	}
	for n := r.count(); n > 0 && !r.bad; n-- {
		at := int64(0)
		if form == hashWithDeadlines {
			if distance := r.unsigned(); distance != 0 {
				at = max(1, first+int64(distance)-1)
			}
		}
		field, value := r.element(), r.element()
		if form == hashOfValkey {
			if at = r.number(8); at == 0 {
				at = 1
			}
		}
		r.addField(out, field, value, max(0, at))
	}
}

func (r *reader) timedPacked(items [][]byte, out *pieces) {
	for ; len(items) >= 3; items = items[3:] {
		at, err := strconv.ParseInt(string(items[2]), 10, 64)
		if err != nil || at < 0 {
			break
		}
		r.addField(out, items[0], items[1], at)
	}
	if len(items) > 0 {
		r.fail("a hash field has no valid TTL")
	}
}
