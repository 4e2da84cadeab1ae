//go:build lowered

package engine

import "cmp"

// lowerThresholds lets a test reach checkpoints, paged rows and row files with little data.
func (o *Options) lowerThresholds() {
	o.LogBytes = cmp.Or(o.LogBytes, 1<<20)
	o.CacheBytes = cmp.Or(o.CacheBytes, 1<<20)
	o.pagedLeast = cmp.Or(o.pagedLeast, 4<<10)
	o.filedLeast = cmp.Or(o.filedLeast, 16<<10)
}
