package catalog

import "testing"

// Older releases must find the fields that they know, and an entry of theirs has no RemovedAt.
func TestTheStoredFormOfAUserEntry(t *testing.T) {
	for removedAt, want := range map[int64]string{
		0: `{"Name":"YQ==","Rules":"Yg==","At":7}`,
		5: `{"Name":"YQ==","Rules":"Yg==","At":7,"RemovedAt":5}`,
	} {
		e := userEntry{Name: []byte("a"), Rules: []byte("b"), At: 7, RemovedAt: removedAt}
		if got := string(encoded(e)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
