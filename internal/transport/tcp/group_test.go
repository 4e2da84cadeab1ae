package tcp

import "testing"

// The bits are part of the peer protocol, and those of an earlier release are zero.
func TestCapabilitiesOfAGroup(t *testing.T) {
	at := place{group: 0x01020304, index: 5}
	hello := Identity{Capabilities: 0x01020304_05_07_04}
	if at.capabilities() != 0x01020304_05_00_00 || placeOf(hello) != at || hello.Executors() != 8 {
		t.Errorf("%v is %#x, and a hello has %v and %d executors", at, at.capabilities(), placeOf(hello),
			hello.Executors())
	}
	if earlier := (Identity{Capabilities: 3}); earlier.Executors() != 1 || placeOf(earlier) != (place{}) {
		t.Error("an earlier release has several connections")
	}
}
