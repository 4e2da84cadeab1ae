package policy

import (
	"errors"
	"slices"
	"strings"

	"shoal/internal/conflict"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// maxRounds bounds how often one Resolution reads and writes, so that a key cannot hold up the others.
const maxRounds = 32

var opGet, opKeep = types.Named("conflicts|get"), types.Named("conflicts|keep")

// Resolution applies a policy to one key. It reads the conflicts and writes its choices until a read shows nothing more
// to do: a rival may arrive in between, and one reply does not hold all conflicts of a large collection.
//
// It has one operation in flight. Each write begins with a quorum read, and an owner answers that with the whole
// collection if another write to the key is under way. Concurrent writes would each cost as much as the collection.
type Resolution struct {
	Key    []byte // the stored name
	Policy Policy
	Level  ring.Level // of the ring map
	// Complete says that no network partition hides a write to the key. Until then, Newest leaves the conflicts whose
	// outcome such a write could change.
	Complete bool

	Resolved int   // conflicts
	Failures int   // conflicts that another attempt would not resolve either
	Cause    error // of the first of those
	Retry    bool  // the resolution is incomplete for a reason that may pass

	rounds  int
	reading bool
	writes  []wire.Op       // the choices of the last read that are still to be written
	stopped bool            // no further read follows
	failed  map[string]bool // the elements for which the function has failed
}

// Next takes the results of the operations that it returned last, and returns the next ones. The first call gets no
// results. The resolution has ended when there are no operations.
func (r *Resolution) Next(results []wire.Result, merger Merger) []wire.Op {
	if r.Policy.Action == Newest && r.Level >= ring.Level4 {
		return r.keepNewest(results)
	}
	if r.Policy.Action == Newest && !r.Complete { // CONFLICTS KEEP would make the winner newer than a hidden write
		return nil
	}
	if r.reading {
		r.reading = false
		if !r.succeeded(results[0]) {
			return nil
		}
		r.writes = r.decide(results[0].Value, merger)
		return r.nextWrite()
	}
	for _, result := range results {
		if r.succeeded(result) {
			r.Resolved += int(result.Int)
		}
	}
	if len(r.writes) > 0 && !r.Retry {
		return r.nextWrite()
	}
	if r.stopped || !r.beginRound() {
		return nil
	}
	r.reading = true
	return []wire.Op{{Code: opGet, Key: r.Key, NoTouch: true}}
}

// nextWrite removes and returns the first of the writes, if there is one.
func (r *Resolution) nextWrite() []wire.Op {
	if len(r.writes) == 0 {
		return nil
	}
	next := r.writes[:1:1]
	r.writes = r.writes[1:]
	return next
}

// keepNewest is Next for the action Newest. It repeats one operation until that finds nothing to do.
func (r *Resolution) keepNewest(results []wire.Result) []wire.Op {
	if len(results) > 0 {
		if !r.succeeded(results[0]) || results[0].Int == 0 {
			return nil
		}
		r.Resolved += int(results[0].Int)
	}
	if !r.beginRound() {
		return nil
	}
	return []wire.Op{{Code: types.KeepNewest, Key: r.Key, Args: types.KeepNewestArgs(r.Complete), NoTouch: true}}
}

// beginRound reports whether another round may begin. If not, the rest is left to a retry.
func (r *Resolution) beginRound() bool {
	r.rounds++
	if r.rounds > maxRounds {
		r.Retry = true
	}
	return r.rounds <= maxRounds
}

// succeeded reports whether an operation has succeeded, and otherwise stops the resolution. Errors that pass, such as
// OOM, have prefixes of their own.
func (r *Resolution) succeeded(result wire.Result) bool {
	switch {
	case result.Status == wire.OK:
		return true
	case result.Status == wire.Failed && strings.HasPrefix(result.Err, "ERR "):
		r.fail(errors.New(result.Err))
	default:
		r.Retry = true
	}
	r.stopped = true
	return false
}

func (r *Resolution) fail(err error) {
	r.Failures++
	if r.Cause == nil {
		r.Cause = err
	}
}

// decide returns the writes for a reply of CONFLICTS GET.
func (r *Resolution) decide(reply []byte, merger Merger) (writes []wire.Op) {
	context, conflicts, err := types.DecodeConflicts(reply)
	if err != nil {
		r.fail(err)
		return nil
	}
	for _, c := range conflicts {
		if choice := r.choose(c, merger); choice != nil {
			writes = append(writes, wire.Op{Code: opKeep, Key: r.Key, Args: append([][]byte{context}, choice...)})
		}
	}
	return writes
}

// choose returns the arguments of CONFLICTS KEEP after the context, or nil to leave a conflict.
func (r *Resolution) choose(c conflict.Conflict, merger Merger) [][]byte {
	// A deletion is a rival only until its tombstone is collected, so a result must not depend on it.
	c.Rivals = slices.DeleteFunc(slices.Clone(c.Rivals), func(x conflict.Rival) bool { return x.Deleted })
	switch {
	case r.Policy.Action == Newest && c.Kind != conflict.Delete:
		return [][]byte{[]byte(c.Rivals[0].ID)}
	case r.Policy.Action == Function && (c.Kind == conflict.Value || c.Kind == conflict.Field):
		if value, ok := r.merge(c, merger); ok {
			return [][]byte{[]byte(c.Rivals[0].ID), []byte("VALUE"), value}
		}
	}
	return nil
}

// merge calls the function, unless it has failed for this element or has exceeded a limit for any.
func (r *Resolution) merge(c conflict.Conflict, merger Merger) (value []byte, ok bool) {
	if r.stopped || r.failed[string(c.Element)] {
		return nil, false
	}
	_, key := ring.DatabaseOf(r.Key)
	keys, values := [][]byte{key}, make([][]byte, len(c.Rivals))
	if c.Kind == conflict.Field {
		keys = append(keys, c.Element)
	}
	for i, rival := range c.Rivals {
		values[i] = rival.Value
	}
	value, err := merger.Merge(r.Policy.Function, keys, values)
	if err != nil {
		r.fail(err)
		if r.failed == nil {
			r.failed = map[string]bool{}
		}
		r.failed[string(c.Element)], r.stopped = true, errors.As(err, new(abortError))
	}
	return value, err == nil
}
