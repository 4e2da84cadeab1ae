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
			switch recordKind(r.Uvarint()) {
			case recordPut:
				d.loader.Prefetch(d.ref(r.Bytes()))
				readSized(r)
			case recordFlushed:
			case recordWriter:
				r.Uvarint()
			case recordResults:
				r.Uvarint()
				readSized(r)
			case recordExpire, recordCollect:
				d.loader.Prefetch(d.ref(r.Bytes()))
			default: // no key follows
				r.Fail()
			}
		}
	}
}
