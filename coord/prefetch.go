package coord

import "shoal/internal/wire"

// prefetchWindow is how many operations or messages are prefetched together. With more, the first rows would leave the
// CPU's fastest cache before they are used.
const prefetchWindow = 32

// prefetcher lets the store fetch several rows of a batch at once, so that the cache misses overlap.
type prefetcher struct {
	*local
	ops  *opTable
	refs []wire.Ref // scratch space
}

// operations skips the writes that will probably be forwarded, and the reads that wait for a check. Their rows are
// fetched when the answers arrive.
func (f *prefetcher) operations(ops []wire.Op, checked []bool) {
	if len(ops) < 2 {
		return
	}
	f.refs = f.refs[:0]
	for i := range ops {
		op := &ops[i]
		if !checked[i] && (!op.Code.Write() || !op.Code.Keyed() || f.ring.OwnersOf(op.Partition)[0] == f.cfg.Self) {
			f.refs = append(f.refs, op.Ref())
		}
	}
	f.store.Touch(f.refs)
}

func (f *prefetcher) reads(reads []checkedRead) {
	if len(reads) < 2 {
		return
	}
	f.refs = f.refs[:0]
	for i := range reads {
		f.refs = append(f.refs, reads[i].op.Ref())
	}
	f.store.Touch(f.refs)
}

func (f *prefetcher) messages(items []wire.Message) {
	if len(items) < 2 {
		return
	}
	f.refs = f.refs[:0]
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.MsgWrite, wire.MsgRead:
			f.refs = append(f.refs, it.Ref())
		case wire.MsgOp:
			f.refs = append(f.refs, it.Op.Ref())
		case wire.MsgWritten, wire.MsgRow:
			if p := f.ops.find(it.ID); p != nil && !it.Has(wire.FlagSame) {
				f.refs = append(f.refs, p.op.Ref())
			}
		}
	}
	f.store.Touch(f.refs)
}
