package strong

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/wire"
)

// Loader reads rows from disk in the background, so that the tick that needs them does not wait. It changes no outcome.
type Loader interface {
	// InMemory reports whether no row needs to be read.
	InMemory() bool
	// Prefetch starts to read a row.
	Prefetch(ref wire.Ref)
	// Await starts to read the rows of operations. If there are any, it returns true and calls ready in a later tick.
	Await(now int64, ops []wire.Op, ready func()) (waiting bool)
}

// UseLoader sets the Loader; nil means none. The driver itself prefetches for the operations of Exec.
func (m *Machine) UseLoader(l Loader) { m.env.loader = l }

// prefetch requests the rows that entries will replace, which are then read while the entries are fsynced.
func (d *disk) prefetch(entries []*pb.Entry) {
	if d.loader == nil || d.loader.InMemory() {
		return
	}
	for _, e := range entries {
		for r := binread.New(e.Data); e.GetType() == pb.EntryNormal && r.More(); {
			if key, ok := skipRecord(r); ok {
				d.loader.Prefetch(d.ref(key))
			}
		}
	}
}

// skipRecord reads a record of an entry, and returns its key if it has one. After the last key, it may skip the rest.
func skipRecord(r *binread.Reader) (key []byte, ok bool) {
	switch recordKind(r.Uvarint()) {
	case recordPut:
		key = r.Bytes()
		readSized(r)
		return key, !r.Failed()
	case recordExpire, recordCollect:
		key = r.Bytes()
		return key, !r.Failed()
	case recordFlushed:
	case recordWriter:
		r.Uvarint()
	case recordResults:
		r.Uvarint()
		readSized(r)
	default: // no key follows
		r.Fail()
	}
	return nil, false
}

// touchWindow is how many rows are loaded into the CPU's cache together, so that their cache misses overlap. With more,
// the first would leave the fastest cache before they are used.
const touchWindow = 32

// touchRecords touches the rows of an entry's next records. It returns the length of the records after those.
func (d *disk) touchRecords(records []byte) (left int) {
	r := binread.New(records)
	for r.More() && len(d.refs) < touchWindow {
		if key, ok := skipRecord(r); ok {
			d.refs = append(d.refs, d.ref(key))
		}
	}
	d.touchRefs()
	return r.Len()
}

// touchQueue touches the rows of the operations that a leader evaluates next, and returns the number of those.
func (d *disk) touchQueue(queue []*request) (operations int) {
	for _, r := range queue[:min(len(queue), touchWindow)] {
		for i := r.next; !r.ended && i < len(r.ops) && operations < touchWindow; i++ {
			operations++
			if op := &r.ops[i]; op.Code.Keyed() {
				d.refs = append(d.refs, d.ref(op.Key))
			}
		}
	}
	d.touchRefs()
	return operations
}

func (d *disk) touchRefs() {
	if len(d.refs) > 1 {
		d.store.Touch(d.refs)
	}
	clear(d.refs)
	d.refs = d.refs[:0]
}
