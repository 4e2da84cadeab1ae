package coord

import "shoal/internal/wire"

// prefetcher lets the store fetch all rows of a batch at once, so that the cache misses overlap.
type prefetcher struct {
	store Store
	ops   *opTable
	refs  []wire.Ref // scratch space
}

func (f *prefetcher) operations(ops []wire.Op) {
	if len(ops) < 2 {
		return
	}
	f.refs = f.refs[:0]
	for i := range ops {
		f.refs = append(f.refs, ops[i].Ref())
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
