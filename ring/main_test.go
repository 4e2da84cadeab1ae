package ring

import (
	"testing"

	"shoal/internal/invariant"
)

// The tests of Agreement simulate a cluster, so they run with assertions.
func TestMain(m *testing.M) {
	invariant.Enabled = true
	m.Run()
}
