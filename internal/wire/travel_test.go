package wire

import (
	"shoal/internal/types"
	"testing"
)

// A large answer, and only a large one, is preceded by a frame that announces its size.
func TestLargeAnswersAreAnnounced(t *testing.T) {
	const maxBytes = 1000
	large, small := make([]byte, 5000), make([]byte, 10)
	msgs := []Message{
		{Kind: MsgResult, ID: 1, Result: &Result{Form: types.Bulk, Value: small}},
		{Kind: MsgResult, ID: 2, Result: &Result{Form: types.Bulk, Value: large}},
		{Kind: MsgMap, ID: 3, Blob: large}, // nobody waits for it
	}
	var frames [][]Message
	for _, f := range encode(someHeader, msgs, maxBytes) {
		_, got, err := DecodeFrame(f)
		if err != nil {
			t.Fatal(err)
		}
		frames = append(frames, got)
	}
	if len(frames) != 4 {
		t.Fatalf("%d frames", len(frames))
	}
	kind, bytes := frames[1][0].Announced()
	if msg := &frames[1][0]; len(frames[1]) != 1 || msg.Kind != MsgLargeAnswer || msg.ID != 2 || kind != MsgResult ||
		bytes < len(large) || bytes > len(large)+100 {
		t.Errorf("announced %+v: %d bytes of %d", msg, bytes, kind)
	}
}

func TestLargeMessagesGetLongerTimeouts(t *testing.T) {
	x := Travel{Free: 100, PerMs: 10}
	for bytes, ms := range map[int]int64{0: 0, 100: 0, 101: 10, 5000: 500} {
		if got := x.Time(bytes); got != ms {
			t.Errorf("%d bytes: %d ms, want %d", bytes, got, ms)
		}
	}
	if got := (Travel{}).Time(1 << 30); got != 0 {
		t.Errorf("without a setting: %d ms", got)
	}
}
