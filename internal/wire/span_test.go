package wire

import (
	"testing"

	"shoal/ring"
)

// A message without a routing would reach the first executor of a divided peer, whatever it concerns.
func TestEveryKindHasARouting(t *testing.T) {
	for kind := range Kind(itemKinds) {
		if msg := (Message{Kind: kind}); msg.Routing() == 0 {
			t.Errorf("kind %d has none", kind)
		}
	}
}

func TestAnIDNamesTheExecutorThatIssuedIt(t *testing.T) {
	for count := 1; count <= ring.MaxSpans; count *= 2 {
		for i := range count {
			span := ring.SpanAt(i, count)
			if slot := SlotOfID(FirstID(span) + 1<<40); !span.HasSlot(slot) {
				t.Errorf("an ID of %v names slot %d", span, slot)
			}
		}
	}
}
