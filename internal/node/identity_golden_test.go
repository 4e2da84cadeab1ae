package node

import (
	"encoding/json"
	"reflect"
	"testing"

	"shoal/test/golden"
)

func TestStoredIdentityKeepsItsJSON(t *testing.T) {
	corpus := golden.Open(t, "testdata/identity")
	for _, c := range []struct {
		name string
		id   identity
	}{
		{"founder", identity{Node: 1<<63 + 1, Name: "n1"}},
		{"replacement", identity{Node: 7, Name: "n2", Seeds: []string{"10.0.0.1:16379"}, Replaces: true}},
	} {
		today, err := json.Marshal(c.id)
		if err != nil {
			t.Fatal(err)
		}
		for _, form := range corpus.Forms(c.name, today) {
			var got identity
			if err := json.Unmarshal(form, &got); err != nil || !reflect.DeepEqual(got, c.id) {
				t.Errorf("%s is read as %+v (%v), want %+v", form, got, err, c.id)
			}
		}
	}
}
