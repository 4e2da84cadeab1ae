package types

import "testing"

// The second SETRANGE changes the draft of the first in place, so the old and the new row show the same bytes.
func TestAnEditedStringIsNoRenewal(t *testing.T) {
	a, b := sides(t)
	a.say("set {k} token ex 100")
	meet("{k}", a, b)
	a.together(func(space *Space) {
		run(space, "get {k}")
		space.NoteHolderCheck([]byte("{k}"), HolderRead)
		run(space, "setrange {k} 0 t")
		run(space, "setrange {k} 0 T")
	})
	b.say("del {k}")
	meet("{k}", a, b)
	a.dialogue(`get {k} => "Token"`)
}

// A renewal replaces the siblings of its token, so a concurrent TTL change must not bring them back.
func TestARenewalBySetReplacesASibling(t *testing.T) {
	a, b := sides(t)
	b.say("set k other ex 100")
	other := b.rows["k"]
	a.now++
	a.say("set k token ex 100")
	a.admit(other)
	a.say("set k token ifeq token ex 200")
	if a.rows["k"].Versions[0].Origin == nil {
		t.Error("the renewal is stored as a new value")
	}
	b.say("expire k 300")
	meet("k", a, b)
	a.onKey(`get => "token"; siblings => 1; ttl => 200`)
}
