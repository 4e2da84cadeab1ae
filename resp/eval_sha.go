package resp

import (
	"sync/atomic"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Operations are built with the sources of their scripts, but sent with references in their place (see types.BySHA).
// Only an operation whose coordinator lacks a script, or runs an earlier release, is sent once more with the sources.

const (
	// maxReferences bounds the different scripts of a pipeline that are sent by SHA1.
	maxReferences = 64
	// sourcePeriod is for how long a node sends sources after it has met a coordinator of an earlier release. Otherwise
	// every script would be sent twice during a rolling upgrade.
	sourcePeriod = 5 * time.Second
)

// scriptReferences holds the references to the scripts that a connection's current pipeline has called.
type scriptReferences struct {
	fallback *sourceFallback
	list     []scriptReference
	borrowed *scriptMemory // nil until the pipeline calls a script
}

func (r *scriptReferences) memory() *scriptMemory {
	if r.borrowed == nil {
		r.borrowed = scriptMemories.Get().(*scriptMemory)
	}
	return r.borrowed
}

type scriptReference struct{ source, reference []byte }

// add notes a copy of the reference that stands for an encoded source.
func (r *scriptReferences) add(fallback *sourceFallback, source, reference []byte) {
	if len(source) > len(reference) && len(r.list) < maxReferences {
		kept := append(r.memory().bytes.Take(len(reference)), reference...)
		r.fallback, r.list = fallback, append(r.list, scriptReference{source, kept})
	}
}

// sourceOf returns the source that was added with an equal reference, or nil.
func (r *scriptReferences) sourceOf(reference []byte) []byte {
	for _, x := range r.list {
		if string(x.reference) == string(reference) {
			return x.source
		}
	}
	return nil
}

// index finds the source that an argument is, or returns -1. It compares addresses, so it never reads the text.
func (r *scriptReferences) index(arg []byte) int {
	for i, x := range r.list {
		if len(arg) == len(x.source) && &arg[0] == &x.source[0] {
			return i
		}
	}
	return -1
}

// of returns the reference for an argument, or nil.
func (r *scriptReferences) of(arg []byte) []byte {
	if i := r.index(arg); i >= 0 {
		return r.list[i].reference
	}
	return nil
}

func (r *scriptReferences) clear() {
	clear(r.list)
	r.list = r.list[:0]
	if r.borrowed != nil {
		r.borrowed.release()
		r.borrowed = nil
	}
}

// abbreviate makes an operation one by SHA1, if reference replaces any of its arguments.
func (r *scriptReferences) abbreviate(op *wire.Op, reference func(arg []byte) []byte) {
	m := r.memory()
	if code, args, ok := types.BySHA(op.Code, op.Args, reference, m.takeArgs(1+len(op.Args)), &m.bytes); ok {
		op.Code, op.Args = code, args
	}
}

// exec executes operations through send, by SHA1 where it can.
func (r *scriptReferences) exec(ops []wire.Op, res []wire.Result, send func([]wire.Op, []wire.Result)) {
	if r.fallback.active() {
		send(ops, res)
		return
	}
	brief := r.memory().copyOps(ops)
	for i := range brief {
		// A refusal would end the locks of a transaction before its commands have run.
		if op := &brief[i]; op.Code.Spans() && op.Lock == 0 {
			r.abbreviate(op, r.of)
		}
	}
	send(brief, res)
	var again []wire.Op
	var indexes []int
	for i := range brief {
		switch err := res[i].Err; {
		case brief[i].Code == ops[i].Code:
		case err == types.ErrNoScript:
			r.fallback.begin()
			fallthrough
		case err == types.ErrScriptNotSent:
			again, indexes = append(again, ops[i]), append(indexes, i)
		}
	}
	if again == nil {
		return
	}
	results := make([]wire.Result, len(again))
	send(again, results)
	for i, at := range indexes {
		res[at] = results[i]
	}
}

// execInOrder is exec for operations that must run in order, so that only the last one can be sent again. The others
// carry the source of a script that no earlier one has carried.
func (r *scriptReferences) execInOrder(ops []wire.Op, res []wire.Result, send func([]wire.Op, []wire.Result)) {
	var carried uint64 // a bit for each entry of r.list
	brief, last := r.memory().copyOps(ops), len(ops)-1
	for i := range brief {
		op := &brief[i]
		reference := func(arg []byte) []byte {
			at := r.index(arg)
			switch {
			case at < 0:
			case i == last || carried&(1<<at) != 0:
				return r.list[at].reference
			default:
				carried |= 1 << at
			}
			return nil
		}
		if op.Code.Spans() {
			r.abbreviate(op, reference)
		}
	}
	send(brief, res)
	for i := range res {
		switch {
		case res[i].Err != types.ErrScriptNotSent:
		case i == last:
			res[i] = wire.Result{}
			send(ops[i:], res[i:])
		default:
			res[i] = wire.Result{Status: wire.TryAgain, Err: "the leader dropped the script from its cache meanwhile"}
		}
	}
}

// sourceFallback makes a node send sources for sourcePeriod.
type sourceFallback struct {
	until atomic.Pointer[time.Time] // nil: scripts are sent by SHA1
}

func (f *sourceFallback) begin() { f.until.Store(new(time.Now().Add(sourcePeriod))) }

// active reports whether a coordinator of an earlier release has answered recently.
func (f *sourceFallback) active() bool {
	until := f.until.Load()
	if until != nil && time.Now().After(*until) {
		f.until.CompareAndSwap(until, nil)
		return false
	}
	return until != nil
}
