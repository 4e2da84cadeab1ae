package cluster

import (
	"flag"
	"runtime/debug"
	"testing"
)

var long = flag.Bool("long", false, "repeat the expensive tests with more seeds and sizes, as .ci/soak does")

// variants returns the cases of an expensive test: the usual ones, and with -long the further ones too.
func variants[T any](usual []T, further ...T) []T {
	if *long {
		return append(usual, further...)
	}
	return usual
}

// Most clusters are small and short-lived, so that collecting less often pays. The limit is for large values.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}
