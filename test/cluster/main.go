package cluster

import (
	"flag"
	"runtime/debug"
	"testing"
)

var Long = flag.Bool("long", false, "repeat the expensive tests with more seeds and sizes, as .ci/soak does")

// Variants returns the cases of an expensive test: the usual ones, and with -long the further ones too.
func Variants[T any](usual []T, further ...T) []T {
	if *Long {
		return append(usual, further...)
	}
	return usual
}

// Main is the TestMain of each package. Most clusters are small and short-lived, so that collecting less often pays.
// The limit is for large values.
func Main(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}
