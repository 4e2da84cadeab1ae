package tcp

import "testing"

// A frame gets its announced size once a good part of it has arrived, and not before.
func TestALargeFrameIsNotCopiedWhenItIsLarge(t *testing.T) {
	const fragments = 100
	payload := make([]byte, FragmentSize)
	for announced, mostCopied := range map[int]int{fragments * FragmentSize: 5, 1 << 30: fragments} {
		a := assembly{max: 1 << 30, sizeOf: func([]byte) int { return announced }}
		room := 0
		for arrived := 1; arrived < fragments; arrived++ {
			if _, err := a.add(header{stream: 1, more: true}, payload); err != nil {
				t.Fatal(err)
			}
			was := room
			room = cap(a.open[0].data)
			if room != was && arrived > mostCopied || room > maxGrowth*arrived*FragmentSize {
				t.Fatalf("%d bytes announced: room for %d after %d fragments", announced, room, arrived)
			}
		}
		if frame, err := a.add(header{stream: 1}, payload); err != nil || len(frame) != fragments*FragmentSize {
			t.Fatalf("a frame of %d bytes, %v", len(frame), err)
		}
	}
}

func TestADeliveredFrameIsNotKept(t *testing.T) {
	a := assembly{max: 1 << 20}
	for _, more := range []bool{true, false} {
		if _, err := a.add(header{stream: 1, more: more}, []byte("fragment")); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range a.open[:cap(a.open)] {
		if s.data != nil {
			t.Errorf("%d bytes are kept", len(s.data))
		}
	}
}

func TestAWrittenFrameIsNotKept(t *testing.T) {
	w := writer{large: []outgoing{{id: 1, rest: make([]byte, FragmentSize+1)}, {id: 2, rest: make([]byte, 1)}}}
	for len(w.large) > 0 {
		w.fragment()
	}
	for _, o := range w.large[:cap(w.large)] {
		if o.rest != nil {
			t.Errorf("frame %d is kept", o.id)
		}
	}
}
