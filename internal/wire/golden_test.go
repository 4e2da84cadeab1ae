package wire

import (
	"fmt"
	"reflect"
	"testing"

	"shoal/test/golden"
)

// Frames as this version and earlier ones sent them. The examples in oneOfEach never change, or there would be nothing
// to compare with: a kind that gets a field gets one more example.
func TestFramesOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/frames")
	number := map[Kind]int{}
	for _, msg := range oneOfEach() {
		number[msg.Kind]++
		name := fmt.Sprintf("item %d, example %d", msg.Kind, number[msg.Kind])
		for _, frame := range c.Forms(name, encode(someHeader, []Message{msg}, 1<<20)[0]) {
			h, got, err := DecodeFrame(frame)
			if err != nil || len(got) != 1 || h.Epoch != someHeader.Epoch || h.HLC != someHeader.HLC ||
				h.State != someHeader.State {
				t.Errorf("%s: header %+v, %d items, %v", name, h, len(got), err)
			} else if !reflect.DeepEqual(got[0], msg) {
				t.Errorf("%s: got %+v, want %+v", name, got[0], msg)
			}
		}
	}
}
