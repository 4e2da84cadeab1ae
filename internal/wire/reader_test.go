package wire

import (
	"errors"
	"testing"
)

// One Decoder decodes all frames of a tick.
func TestArgumentsAreLimitedPerFrame(t *testing.T) {
	half := Message{Kind: MsgOp, Op: &Op{Args: make([][]byte, MaxArgs/2+1)}}
	frame := half.Append(Header{}.append(nil))
	var d Decoder
	for i := range 2 {
		if _, _, err := d.Decode(frame); err != nil {
			t.Fatalf("frame %d: %v", i, err)
		}
	}
	if _, _, err := DecodeFrame(half.Append(frame)); !errors.Is(err, ErrMalformed) {
		t.Errorf("too many arguments in one frame: %v", err)
	}
}
