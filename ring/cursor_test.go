package ring

import "testing"

// The order is part of the stored format, the peer protocol and the cursors that clients hold.
func TestCursorsNeverChange(t *testing.T) {
	for key, want := range map[string]Cursor{"foo": 6697234773418868, "bar": 2782563808612898, "": 135716343678} {
		if got := CursorOf(SlotOf([]byte(key)), []byte(key)); got != want {
			t.Errorf("%q is at %d, want %d", key, got, want)
		}
	}
}

func TestCursorsAreSlotAndHash(t *testing.T) {
	if CursorEnd != 1<<53 || CursorAt(Slots) != CursorEnd {
		t.Fatalf("cursors end at %d", CursorEnd)
	}
	for _, slot := range []Slot{0, 1, Slots - 1} {
		c := CursorOf(slot, []byte("key"))
		if c.Slot() != slot || c <= CursorAt(slot) || c >= CursorAt(slot+1) || CursorAt(slot)+Cursor(c.Hash()) != c {
			t.Errorf("slot %d: %d", slot, c)
		}
	}
}

func BenchmarkCursorOf(b *testing.B) {
	key := []byte("key:000000012345")
	for range b.N {
		CursorOf(7, key)
	}
}
