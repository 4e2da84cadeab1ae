package online

import (
	"io"

	"shoal/internal/causal"
	"shoal/ring"
)

// Rows is an engine.Snapshot.
type Rows interface {
	Next() (key []byte, row causal.Row, err error)
	Clock() *causal.Clock
	Close()
}

// KeptStrong returns the databases whose keys are those of their Raft group. During a switch, the copy in the earlier
// mode is the complete one. m may be nil.
func KeptStrong(m *ring.Map) (dbs ring.DatabaseSet) {
	for db, x := range m.Modes() {
		if x.Mode == ring.Strong || x.Mode == ring.BecomingMerging {
			dbs |= ring.OneDatabase(db)
		}
	}
	return dbs
}

// strongIn returns the databases of KeptStrong whose home is a partition.
func strongIn(m *ring.Map, p ring.Partition) (dbs ring.DatabaseSet) {
	for _, db := range KeptStrong(m).List() {
		if m.Home(db) == p {
			dbs |= ring.OneDatabase(db)
		}
	}
	return dbs
}

// Keys is the rows of a partition at one moment, with those of the strong databases whose home it is.
type Keys struct {
	parts   []Rows // the merging replica, then the strong ones
	reading int    // the index of a part

	clock  *causal.Clock    // of the merging replica
	strong ring.DatabaseSet // whose rows in the merging replica belong to a switch, and are left out
}

// FreezeKeys takes a snapshot of a partition's keys, and returns it with the wall clock in Unix ms. For partial, see
// Replica.FreezeStrong.
func FreezeKeys(r Replica, p ring.Partition, partial bool) (_ *Keys, at int64, err error) {
	rows, at, err := r.Freeze()
	if err != nil {
		return nil, 0, err
	}
	k := &Keys{parts: []Rows{rows}, clock: rows.Clock(), strong: KeptStrong(r.Map())}
	for _, db := range strongIn(r.Map(), p).List() {
		if rows, err = r.FreezeStrong(db, partial); err != nil {
			k.Close()
			return nil, 0, err
		}
		k.parts = append(k.parts, rows)
	}
	return k, at, nil
}

// Next returns the next row, which is valid until the next call, or io.EOF after the last. A row that is left out is
// returned without versions, so that every call is short.
func (k *Keys) Next() (key []byte, row causal.Row, err error) {
	for ; k.reading < len(k.parts); k.reading++ {
		if key, row, err = k.parts[k.reading].Next(); err == io.EOF {
			continue
		}
		if k.reading == 0 && k.strong.HasKey(key) {
			row = causal.Row{}
		}
		return key, row, err
	}
	return nil, causal.Row{}, io.EOF
}

// Close releases the snapshot.
func (k *Keys) Close() {
	for _, rows := range k.parts {
		rows.Close()
	}
}
