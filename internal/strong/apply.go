package strong

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/ring"
)

// applier applies committed entries to a disk.
type applier struct {
	*disk
	arena      causal.Arena
	catchingUp uint64 // see disk.trim
	recovering bool   // see salvage
	omitted    int    // changes that salvage has given up
}

// apply stores an entry's rows together with the applied index. After an error other than errStuck, the replica is
// lost.
func (a *applier) apply(e *pb.Entry) (err error) {
	// Entries hold deltas and removals, which give equal rows on all replicas only in the same order.
	if invariant.Enabled {
		invariant.Check(e.GetIndex() == a.state.index+1, "entries are applied in order, once each")
		invariant.Check(e.GetTerm() >= a.state.term, "terms never decrease along the log")
	}
	a.store.Together(func() {
		allHave, before := uint64(0), a.state
		var fault error
		if e.GetType() == pb.EntryNormal {
			if fault = causal.Try(func() { allHave, err = a.applyRecords(e.Data) }); fault != nil {
				err = fault
			}
		}
		if (fault != nil || errors.Is(err, causal.ErrUnreadable)) && !a.lost && a.disk.mayRefresh() {
			a.state, a.damaged, a.stuck, err = before, true, true, errStuck
			return
		}
		if err != nil {
			err = fmt.Errorf("entry %d cannot be applied: %w", e.GetIndex(), err)
			a.damaged = a.damaged || errors.Is(err, causal.ErrUnreadable)
			a.markLost()
			return
		}
		a.state.index, a.state.term, a.logged(e.GetIndex()).entry = e.GetIndex(), e.GetTerm(), nil
		a.trim(allHave, a.catchingUp)
		a.save()
	})
	a.arena.Reset()
	a.writer = 0
	a.stats.Applied++
	return err
}

func (a *applier) applyRecords(data []byte) (allHave uint64, err error) {
	r, s := binread.New(data), &a.state
	for untouched := len(data); r.More() && err == nil; {
		if r.Len() <= untouched {
			untouched = a.touchRecords(r.Rest())
		}
		switch recordKind(r.Uvarint()) {
		case recordPut:
			switch key, row := readRow(r, &a.arena); {
			case r.Failed():
			case a.recovering:
				a.salvage(key, row)
			default:
				err = a.put(key, row)
			}
		case recordWriter:
			a.writer = int64(r.Uvarint())
		case recordExpire:
			writer := a.writer
			a.writer = 0 // every client is told of an expiry
			a.store.Expire(a.ref(r.Bytes()))
			a.writer = writer
		case recordCollect:
			a.store.Delete(a.ref(r.Bytes()))
		case recordClear:
			dot := causal.Dot{Actor: s.actor, Seq: r.Uvarint()}
			a.see(dot.Seq - 1)
			a.store.Clear(a.rows(), dot, slices.Clone(s.seen))
		case recordFlushed: // caches get one invalidation, as from Redis
			a.effects.Unsettled |= ring.OneDatabase(a.db)
		case recordClocks:
			a.see(r.Uvarint())
			s.hlc, allHave = r.Uvarint(), r.Uvarint()
		case recordResults:
			if f, results := a.forwarded.find(r.Uvarint()), readSized(r); f != nil {
				f.logged = results
			}
		case recordConfirm:
			confIndex, open := r.Uvarint(), r.Bool()
			s.confirmed, s.open = s.confirmed || confIndex == s.confIndex, s.open || open
		default:
			r.Fail()
		}
	}
	return allHave, errors.Join(err, r.Err())
}

func (a *applier) see(seq uint64) {
	if seq > 0 {
		a.state.seen = a.state.seen.With(causal.Dot{Actor: a.state.actor, Seq: seq})
	}
}

func (a *applier) put(key []byte, row causal.Row) error {
	ref := a.ref(key)
	if row.Delta != nil {
		before, err := a.store.Look(ref)
		if err != nil {
			return err
		}
		var follows bool
		if row, follows = causal.Replay(before, row); !follows {
			return fmt.Errorf("the stored row of key %.64q lacks an earlier write", key)
		}
	}
	a.store.Put(ref, row)
	return nil
}

// salvage is put for a recovery, which has no other replica to turn to. It gives up a key that cannot be changed, so
// that the rest of the entry and of the log are applied.
func (a *applier) salvage(key []byte, row causal.Row) {
	var err error
	fault := causal.Try(func() { err = a.put(key, row) })
	if fault != nil || err != nil {
		a.damaged = true
		a.store.Delete(a.ref(key))
		a.omitted++
	}
}
