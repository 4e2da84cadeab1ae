package types

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"slices"

	"shoal/internal/binread"
	"shoal/internal/causal"
)

// A saved row is the contents of a key without its history, as snapshots and backups hold it: all live versions from
// oldest to newest, without dots, timestamps or increments. Backups keep it for good, so it never changes.
//
//	row      savedFormat, the number of versions, the versions, a little-endian CRC32C of all that
//	version  its causal.Kind, its expiry, for an element its name, for a hash field its deadline, its value
//
// Numbers are unsigned varints, times are Unix ms or 0, and each name and value follows its length.
const savedFormat = 1

const (
	savedSumBytes     = 4
	leastSavedVersion = 3       // bytes
	maxSavedVersions  = 1 << 25 // more than fit into a row
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// The errors of saved rows.
var (
	ErrSavedRow  = errors.New("the saved row is corrupt")
	ErrNewerRow  = errors.New("the row comes from a newer release of shoal: use that release")
	errSavedSize = errors.New("the saved row has more elements than a key can hold")
)

// SaveRow appends the saved form of a row at the time now (Unix ms). It appends nothing if the key does not exist. A
// paged row needs causal.Try.
func SaveRow(b []byte, row causal.Row, now int64) ([]byte, error) {
	return appendSaved(b, savedVersions(row, now))
}

func appendSaved(b []byte, versions []causal.Version) ([]byte, error) {
	if len(versions) == 0 {
		return b, nil
	}
	start := len(b)
	b = binary.AppendUvarint(append(b, savedFormat), uint64(len(versions)))
	for i := range versions {
		v := &versions[i]
		if !v.Kind.Known() {
			return b[:start], ErrNewerRow
		}
		b = binary.AppendUvarint(append(b, byte(v.Kind)), uint64(v.Expiry))
		value := v.Payload
		if v.Kind.Element() {
			var name []byte
			name, value = v.Element()
			b = append(binary.AppendUvarint(b, uint64(len(name))), name...)
		}
		if v.Kind == causal.KindHash {
			b = binary.AppendUvarint(b, uint64(v.OwnFieldDeadline()))
		}
		b = append(binary.AppendUvarint(b, uint64(len(value))), value...)
	}
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli)), nil
}

// savedVersions returns the live versions of a row from oldest to newest, with sums in the place of increments.
func savedVersions(row causal.Row, now int64) []causal.Version {
	if row.Visible(now) == nil {
		return nil
	}
	if row = row.Flat().ReadableAt(now); len(row.Versions) == 1 && row.Versions[0].Kind == causal.KindString {
		return row.Versions
	}
	var elements, others []causal.Version
	for _, v := range causal.FoldFieldTTLs(row.Versions, now) {
		if !v.Kind.Element() {
			others = append(others, v)
		} else if v.Live(now) {
			elements = append(elements, v)
		}
	}
	older := func(a, b causal.Version) int { return a.Compare(&b) }
	slices.SortFunc(elements, older)
	saved, strings := unfoldStream(causal.FoldIncrements(elements)), plainStrings(causal.Row{Versions: others}, now)
	saved = append(saved, strings...)
	if len(strings) > 0 {
		slices.SortFunc(saved, older)
	}
	return withKindLast(saved, row.Visible(now).Kind)
}

// withKindLast makes the collection of a kind the newest value. A hash can be visible by the change of a field's TTL,
// which has no version in a saved row or in the contents of a key.
func withKindLast(saved []causal.Version, k causal.Kind) []causal.Version {
	if !k.Element() || len(saved) == 0 || saved[len(saved)-1].Kind == k {
		return saved
	}
	shown := slices.DeleteFunc(slices.Clone(saved), func(v causal.Version) bool { return v.Kind != k })
	if len(shown) == 0 {
		return saved
	}
	shown[len(shown)-1].HLC = saved[len(saved)-1].HLC + 1
	hidden := slices.DeleteFunc(saved, func(v causal.Version) bool { return v.Kind == k })
	return append(hidden, shown...)
}

// loadRow decodes a saved row. The versions have no dots or timestamps, and may alias b.
func loadRow(b []byte) ([]causal.Version, error) {
	end := len(b) - savedSumBytes
	if end < 1 || binary.LittleEndian.Uint32(b[end:]) != crc32.Checksum(b[:end], castagnoli) {
		return nil, ErrSavedRow
	}
	if b[0] != savedFormat {
		return nil, ErrNewerRow
	}
	r := binread.New(b[1:end])
	n := r.UvarintUpTo(uint64(end / leastSavedVersion))
	if n > maxSavedVersions {
		return nil, errSavedSize
	}
	versions := make([]causal.Version, 0, min(n, 1<<16))
	for ; n > 0 && !r.Failed(); n-- {
		v := readSavedVersion(r)
		if !v.Kind.Known() {
			return nil, ErrNewerRow
		}
		versions = append(versions, v)
	}
	if !r.Done() || len(versions) == 0 {
		return nil, ErrSavedRow
	}
	return versions, nil
}

func readSavedVersion(r *binread.Reader) causal.Version {
	v := causal.Version{Kind: causal.Kind(r.UvarintUpTo(math.MaxInt8)), Expiry: int64(r.UvarintUpTo(math.MaxInt64))}
	if !v.Kind.Element() {
		v.Payload = r.Bytes()
		if v.Kind != causal.KindString {
			r.Fail()
		}
		return v
	}
	name, record := r.Bytes(), []byte(nil)
	if v.Kind == causal.KindHash {
		record = causal.ValueRecord(int64(r.UvarintUpTo(causal.MaxFieldDeadline)))
	}
	value := r.Bytes()
	if !r.Failed() && !wellFormed(v.Kind, name, value) {
		r.Fail()
	}
	v.Payload = causal.CountedPayload(name, record, value)
	return v
}

// wellFormed reports whether commands can read an element. They rely on that, and a client can send any bytes.
func wellFormed(kind causal.Kind, name, value []byte) bool {
	switch kind {
	case causal.KindSet:
		return len(value) == 0
	case causal.KindSortedSet:
		return len(value) == 8 && !math.IsNaN(scoreOf(value))
	case causal.KindList:
		return len(name) > 0 && len(name)%stepBytes == 0
	case causal.KindStream:
		return len(name) > 0 && wellFormedInStream(name[0], name[1:], value)
	}
	return true
}

func wellFormedInStream(part byte, name, value []byte) bool {
	const actorBytes = 8
	switch part {
	case streamHead:
		return len(name) == actorBytes && len(value) >= 2*streamIDBytes
	case streamEntry:
		fields, n := binread.New(value), 0
		for ; fields.More(); n++ {
			fields.Bytes()
		}
		return len(name) == streamIDBytes+actorBytes && !fields.Failed() && n%2 == 0
	}
	r := binread.New(name)
	prefix := groupPrefix(r.Bytes())
	if part != streamGroup || !r.More() || len(prefix)-1 != len(name)-r.Len() {
		return false
	}
	switch part, name := r.Rest()[0], r.Rest()[1:]; part {
	case groupCursor:
		return len(name) == actorBytes && len(value) > 8+streamIDBytes && hasVarints(value[8+streamIDBytes:], 1)
	case groupConsumer:
		return hasVarints(value, 1)
	case groupPending:
		return len(name) == streamIDBytes && hasVarints(value, 2)
	}
	return false
}

// hasVarints reports whether b begins with n varints, each in its shortest form.
func hasVarints(b []byte, n int) bool {
	for ; n > 0; n-- {
		_, size := binary.Uvarint(b)
		if size <= 0 || size > 1 && b[size-1] == 0 {
			return false
		}
		b = b[size:]
	}
	return true
}
