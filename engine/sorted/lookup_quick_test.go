package sorted

import "testing"

func TestOneSlowReadEndsAQuickPeriod(t *testing.T) {
	var x Store
	for range 2 {
		for i := range quickLookups {
			if x.Quick() {
				t.Fatalf("the disk counts as quick after %d lookups", i)
			}
			x.noteLookup(false)
		}
		if !x.Quick() {
			t.Fatal("the disk does not count as quick")
		}
		x.noteLookup(true)
	}
}
