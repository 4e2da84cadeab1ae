package wire

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"testing"

	"shoal/internal/causal"
)

// later returns a frame as a later release may send it: each item has an extra field, and is followed by an item of an
// unknown kind.
func later(frame []byte) []byte {
	out := bytes.Clone(frame[:headerSize])
	for b := frame[headerSize:]; len(b) > 0; {
		n := int(binary.BigEndian.Uint32(b[2:]))
		out = append(out, b[0], b[1])
		out = binary.BigEndian.AppendUint32(out, uint32(n+3))
		out = append(append(out, b[6:6+n]...), "new"...)
		out = append(out, 250, 0, 0, 0, 0, 4, 9, 'n', 'e', 'w')
		b = b[6+n:]
	}
	return out
}

func TestUnknownItemsAndFieldsDoNotAffectTheRestOfAFrame(t *testing.T) {
	msgs := oneOfEach()
	_, got, err := DecodeFrame(later(encode(someHeader, msgs, 1<<20)[0]))
	if err != nil || len(got) != 2*len(msgs) {
		t.Fatalf("%d items, %v", len(got), err)
	}
	for i := range msgs {
		if !reflect.DeepEqual(got[2*i], msgs[i]) {
			t.Errorf("item %d: got %+v, want %+v", i, got[2*i], msgs[i])
		}
		answer, ok := got[2*i+1].Unsupported()
		if want := (Message{Kind: MsgUnsupported, ID: 9, Digest: 250}); !ok || !reflect.DeepEqual(answer, want) {
			t.Errorf("behind item %d: %+v, %v", i, answer, ok)
		}
	}
}

// A row of a form that this version does not know costs its own item and no other.
func TestARowOfALaterFormIsUnsupported(t *testing.T) {
	row := causal.Row{Vector: causal.Vector{{Actor: 7, Seq: 3}}}
	copies := []Message{{Kind: MsgWrite, ID: 3, Key: []byte("k"), ActorID: 7, Row: row}, {Kind: MsgAck, ID: 4}}
	frame := encode(someHeader, copies, 1<<20)[0]
	at := bytes.Index(frame, row.Append(nil))
	frame[at] = 99 // its format
	_, got, err := DecodeFrame(frame)
	if err != nil || len(got) != 2 || got[1].Kind != MsgAck {
		t.Fatalf("%+v, %v", got, err)
	}
	if answer, ok := got[0].Unsupported(); !ok || answer.ID != 3 || answer.Digest != uint64(MsgWrite) {
		t.Errorf("%+v, %v", answer, ok)
	}
}

func TestUnknownItemsAreRefused(t *testing.T) {
	for question, answer := range map[Kind]Kind{
		MsgOp: MsgResult, MsgWrite: MsgAck, MsgHintAll: MsgAck, MsgRead: MsgRow, MsgReadAll: MsgRowAll,
		MsgClockRead: MsgClock,
		MsgSync:      MsgUnsupported,
	} {
		word := Message{Kind: MsgUnsupported, ID: 5, Digest: uint64(question)}
		_, got, err := DecodeFrame(encode(someHeader, []Message{word}, 1<<20)[0])
		if err != nil || len(got) != 1 || got[0].Kind != answer || got[0].ID != 5 || !got[0].Has(FlagRefused) {
			t.Errorf("%d: %+v, %v", question, got, err)
		}
		if (got[0].Result != nil) != (answer == MsgResult) {
			t.Errorf("%d: result %v", question, got[0].Result)
		}
	}
}
