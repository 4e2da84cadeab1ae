package bubble

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// Test is synctest.Test. It must not be called by parallel tests, since the processors are those of the process.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if raced {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	}
	synctest.Test(t, test)
}
