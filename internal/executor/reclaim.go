package executor

import "shoal/internal/wire"

// reclaimer executes the writes that remove expired hash fields. The executor's lock guards it.
type reclaimer struct {
	running int   // operations
	fields  int64 // removed so far
}

// maxReclaiming bounds the operations in progress. The garbage collector asks again for those that are skipped.
const maxReclaiming = 1024

func (r *reclaimer) start(now int64, ops []wire.Op, to *batches, execute func(int64, uint64, []wire.Op)) {
	if len(ops) == 0 || r.running >= maxReclaiming {
		return
	}
	results := make([]wire.Result, len(ops))
	r.running += len(ops)
	execute(now, to.add(&batch{out: results, left: len(ops), then: func() {
		r.running -= len(results)
		for i := range results {
			if results[i].Status == wire.OK {
				r.fields += results[i].Int
			}
		}
	}}), ops)
}
