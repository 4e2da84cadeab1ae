package shipping

import (
	"bytes"
	"reflect"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/test/golden"
)

// example returns a block, and the messages that it stands for.
func example() (block []byte, msgs []wire.Message) {
	var old causal.Row
	for i, key := range []string{"plain", "zero\x00byte", "answered"} {
		dot := causal.Dot{Actor: 7, Seq: uint64(i + 1)}
		row := causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindString, HLC: 5, Payload: []byte("v")})
		entry := NewEntry(wire.Ref{Partition: 3, Slot: 200, Key: []byte(key)}, old, row, []causal.Dot{dot})
		entry.Plain, old = i == 0, row
		msg := wire.Message{
			Kind: wire.MsgWrite, ID: uint64(300 * i), Partition: 3, Slot: 200, Key: []byte(key), ActorID: 7, Row: row,
		}
		if i == 2 {
			msg = wire.Message{
				Kind: wire.MsgWritten, Flags: wire.FlagComplete, ID: 9, ActorID: 7, Row: row,
				Result: &wire.Result{Form: types.Int, Int: 4},
			}
		}
		block, msgs = Append(block, msg.ID, msg.Flags, &entry, msg.Result), append(msgs, msg)
	}
	return block, msgs
}

func TestBlocksOfAllVersionsStandForTheirMessages(t *testing.T) {
	block, want := example()
	for _, form := range golden.Open(t, "testdata/blocks").Forms("block", block) {
		if got := Unpack([]wire.Message{{Kind: wire.MsgEntries, Blob: form}}); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestListsOfAllVersionsStandForTheirMessages(t *testing.T) {
	corpus := golden.Open(t, "testdata/lists")
	for _, ids := range corpus.Forms("ids", IDs(nil).Add(5).Add(1<<40)) {
		got := Unpack([]wire.Message{{Kind: wire.MsgLease}, {Kind: wire.MsgStored, Blob: ids}})
		want := []wire.Message{{Kind: wire.MsgLease}, {Kind: wire.MsgAck, ID: 5}, {Kind: wire.MsgAck, ID: 1 << 40}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v", got)
		}
	}
	for _, keys := range corpus.Forms("keys", Keys(nil).Add(wire.Ref{Partition: 1, Slot: 2, Key: []byte("k")})) {
		got := Unpack([]wire.Message{{Kind: wire.MsgUses, Blob: keys}})
		if !reflect.DeepEqual(got, []wire.Message{{Kind: wire.MsgUsed, Partition: 1, Slot: 2, Key: []byte("k")}}) {
			t.Errorf("got %+v", got)
		}
	}
}

// A replica logs an entry without decoding its row, so a damaged one must never get that far.
func TestADamagedEntryIsRefused(t *testing.T) {
	block, _ := example()
	var c Copy
	rest, err := c.Decode(block)
	if err != nil {
		t.Fatal(err)
	}
	end := len(block) - len(rest)
	for bit := 8 * (end - len(c.Bytes)); bit < 8*end; bit++ {
		damaged := bytes.Clone(block[:end])
		damaged[bit/8] ^= 1 << (bit % 8)
		if _, err := new(Copy).Decode(damaged); err == nil {
			t.Errorf("bit %d is not checked", bit)
		}
	}
	for n := range end {
		if _, err := new(Copy).Decode(block[:n]); err == nil {
			t.Errorf("%d of %d bytes are accepted", n, end)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	block, _ := example()
	f.Add(block)
	f.Fuzz(func(t *testing.T, b []byte) {
		msgs := Unpack([]wire.Message{
			{Kind: wire.MsgEntries, Blob: b}, {Kind: wire.MsgStored, Blob: b}, {Kind: wire.MsgUses, Blob: b},
		})
		for i := range msgs {
			if _, _, err := wire.DecodeFrame(stamped(&msgs[i])); err != nil {
				t.Errorf("%+v is no valid message: %v", msgs[i], err)
			}
		}
	})
}

func stamped(msg *wire.Message) []byte {
	frame := msg.Frame(0)
	wire.Header{}.Stamp(frame, 0)
	return frame
}
