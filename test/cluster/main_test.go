package cluster

import (
	"runtime/debug"
	"testing"
)

// Most clusters are small and short-lived, so that collecting less often pays. The limit is for large values.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}
