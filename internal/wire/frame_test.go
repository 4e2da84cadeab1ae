package wire

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"

	"pgregory.net/rapid"
)

// An item of each kind, with every field that its kind carries.
func oneOfEach() []Message {
	row := causal.Row{
		Versions: []causal.Version{
			{Dot: causal.Dot{Actor: 7, Seq: 3}, Kind: causal.KindString, HLC: 9, Expiry: 5, Payload: []byte("v")},
		},
		Vector: causal.Vector{{Actor: 7, Seq: 3}, {Actor: 8, Seq: 1}},
	}
	clock := new(causal.Clock)
	clock.Add(causal.Dot{Actor: 7, Seq: 1})
	clock.Add(causal.Dot{Actor: 7, Seq: 3})
	op := Op{
		Code: types.Named("vset"), ReadOne: true, Partition: 3, Slot: 9, Key: []byte("k"),
		Args: [][]byte{[]byte("c"), nil, []byte("v")},
	}
	reply := Result{Form: types.Bulk, Value: []byte("v")}
	result := Result{Status: Uncertain, Reached: 1, Wanted: 2, Err: "why"}
	return []Message{
		{Kind: MsgOp, ID: 1, Op: &op, Flags: FlagHandedOver},
		{Kind: MsgResult, ID: 2, Result: &result},
		{Kind: MsgResult, ID: 2, Result: &reply},
		{Kind: MsgWrite, ID: 3, Partition: 1, Slot: 2, Key: []byte("k"), ActorID: 7, Row: row},
		{Kind: MsgFlush, ID: 4, Partition: 1, ActorID: 7, Dot: causal.Dot{Actor: 7, Seq: 4}, Clock: clock},
		{Kind: MsgAck, ID: 5, Flags: FlagUncovered},
		{Kind: MsgRead, ID: 6, Partition: 1, Slot: 2, Key: []byte("k"), Digest: 99},
		{Kind: MsgRow, ID: 7, Flags: FlagInSync, Row: row},
		{Kind: MsgRow, ID: 8, Flags: FlagSame},
		{Kind: MsgRow, ID: 8, Flags: FlagFlushed, Row: row, Clock: clock},
		{Kind: MsgClockRead, ID: 9, Partition: 1},
		{Kind: MsgClock, ID: 10, Clock: clock, Flags: FlagInSync},
		{Kind: MsgClock, ID: 11, Flags: FlagRefused},
		{Kind: MsgSync, ID: 12, Partition: 1, ActorID: 7, Clock: clock, Repair: &Repair{Durable: clock}},
		{Kind: MsgSynced, ID: 13, Partition: 1, ActorID: 7, Flags: FlagRefused, Watermark: row.Vector,
			Repair: &Repair{Durable: clock}},
		{Kind: MsgSynced, ID: 13, Partition: 1, ActorID: 7, Repair: &Repair{Durable: clock}, Flags: FlagComplete,
			Clock: clock, Watermark: row.Vector,
			Entries: []LogEntry{
				{Dot: causal.Dot{Actor: 7, Seq: 3}, Slot: 2, Key: []byte("k")},
				{Dot: causal.Dot{Actor: 7, Seq: 4}, Dropped: clock},
			},
			Rows: []KeyRow{{Slot: 2, Key: []byte("k"), Row: row}}},
		{Kind: MsgMap, Blob: []byte("map")},
		{Kind: MsgAgree, Blob: []byte("msg")},
		{Kind: MsgWritten, ID: 16, ActorID: 7, Row: row, Result: &Result{Form: types.Int, Int: 1}},
		{Kind: MsgResult, ID: 17, Result: &Result{Status: Failed, Form: types.Error, Err: "WRONGTYPE"}},
		{Kind: MsgSums, ID: 17, Partition: 1, Watermark: row.Vector, Compare: &Compare{
			At: -4, Leaves: []Leaf{{Depth: 2, Slot: 3, Prefix: 1 << 60}},
		}},
		{Kind: MsgKeys, ID: 18, Partition: 1, Watermark: row.Vector, Compare: &Compare{
			At: 4, Leaves: []Leaf{{Depth: 1, Slot: 3}, {Depth: 1, Slot: 4}},
		}},
		{Kind: MsgHashed, ID: 19, Partition: 1, Flags: FlagComplete, Watermark: row.Vector,
			Compare: &Compare{Digests: []KeyDigest{{Slot: 3, Digest: 9}}}},
		{Kind: MsgFetch, ID: 20, Partition: 1, Flags: FlagShared, Compare: &Compare{
			Digests: []KeyDigest{{Slot: 3, Key: []byte("k"), Digest: 9}},
		}},
		{Kind: MsgFetched, ID: 21, Partition: 1, Clock: clock, Rows: []KeyRow{{Slot: 2, Key: []byte("k"), Row: row}}},
		{Kind: MsgHint, ID: 22, Partition: 1, Slot: 2, Key: []byte("k"), ActorID: 7, Row: row},
		{Kind: MsgDurable, ID: 23, Partition: 1},
		{Kind: MsgAdvert, ID: 24, Partition: 1, ActorID: 7, Repair: &Repair{Durable: clock}},
		{Kind: MsgFullSync, ID: 25, Digest: 3, Partition: 1, Slot: 2, Key: []byte("k")},
		{Kind: MsgFullSynced, ID: 26, Digest: 3, Partition: 1, ActorID: 7, Clock: clock,
			Repair:    &Repair{Flushed: clock},
			Watermark: row.Vector,
			Entries:   []LogEntry{{Dot: causal.Dot{Actor: 7, Seq: 4}, Dropped: clock}},
			Rows:      []KeyRow{{Slot: 2, Key: []byte("k"), Row: row}}},
		{Kind: MsgFullSynced, ID: 27, Digest: 3, Partition: 1, Flags: FlagRefused, Repair: &Repair{}},
		{Kind: MsgActor, ID: 28, Digest: 3, Partition: 1, ActorID: 7, Repair: &Repair{
			Boots: []Boot{{Node: 5, Incarnation: 6}, {Node: 7, Incarnation: 8}},
		}},
		{Kind: MsgActorKnown, ID: 29, Partition: 1, ActorID: 7, Clock: clock, Digest: 4},
		{Kind: MsgActorKnown, ID: 30, Partition: 1, ActorID: 7, Flags: FlagRefused},
		{Kind: MsgRetireActor, Partition: 1, ActorID: 7, Clock: clock, Digest: 4},
		{Kind: MsgSyncing, Blob: []byte{5}},
		{Kind: MsgRetired, Blob: []byte{5}},
		{Kind: MsgStream, ID: 1, Blob: []byte("message")},
		{Kind: MsgStreamAck, ID: 1, Digest: 7},
		AnnounceLarge(MsgRow, 31, 1<<20),
		{Kind: MsgReadAll, ID: 34, Partition: 1, Slot: 2, Digest: 9, Rows: []KeyRow{
			{Slot: 2, Key: []byte("k")}, {Slot: 2, Key: []byte("l")},
		}},
		{Kind: MsgRowAll, ID: 35, Flags: FlagFlushed, Rows: []KeyRow{{Slot: 2, Key: []byte("k"), Row: row}},
			Clock: clock},
		{Kind: MsgRowAll, ID: 35, Flags: FlagSame},
		{Kind: MsgWriteAll, ID: 36, Partition: 1, ActorID: 7, Rows: []KeyRow{
			{Slot: 2, Key: []byte("k"), Row: row}, {Slot: 2, Key: []byte("l"), Row: row},
		}},
		{Kind: MsgHintAll, ID: 37, Partition: 1, ActorID: 7, Rows: []KeyRow{{Slot: 2, Key: []byte("k"), Row: row}}},
		{Kind: MsgAwait, ID: 34, Partition: 1, Slot: 2, Key: []byte("k"), Digest: 5<<8 | 7},
		{Kind: MsgTurn, ID: 34, Partition: 1, Slot: 2, Key: []byte("k")},
		{Kind: MsgLeave, ID: 34, Partition: 1, Slot: 2, Key: []byte("k")},
		{Kind: MsgLacks, Partition: 1, Slot: 2, Key: []byte("k")},
		{Kind: MsgOp, ID: 1, Op: &Op{Code: types.Named("get"), Key: []byte("k"), Lock: 1 << 63, Unlock: true}},
		{Kind: MsgLock, ID: 1 << 63, Digest: 2, Blob: LockSet{{Key: 5, Slot: 9, Mode: LockShared}}.Encode()},
		LockAnswer(1<<63, 2, LockQueued),
		{Kind: MsgUnlock, ID: 1 << 63, Digest: 2},
		{Kind: MsgUnlock, ID: 1 << 63, Digest: 2, Flags: FlagRelayTo, ActorID: 9},
		{Kind: MsgBallot, ID: 3, Digest: 2, Blob: Ballot{7, 0, 7}.Encode()},
		{Kind: MsgQuota, Blob: Quota{Bytes: 1 << 30, Window: 1 << 20, Partitions: []ring.Partition{0, 9}}.Encode()},
		{Kind: MsgSurvey, Blob: Survey{Round: 3, Tiers: []Tier{{Score: -5, Bytes: 1 << 20}}}.Encode()},
		{Kind: MsgQuota, Blob: Quota{
			Bytes: 9, Window: 1, Partitions: []ring.Partition{2}, Round: 3, Floor: -5,
		}.Encode()},
		{Kind: MsgUsed, Partition: 1, Slot: 2, Key: []byte("k"), Digest: 9},
		{Kind: MsgEntries, Flags: FlagAwaited, Blob: []byte{1, 2, 3}},
		{Kind: MsgStored, Blob: []byte{4, 5}},
		{Kind: MsgCheck, ID: 6, Blob: []byte{0, 1, 0, 9}},
		{Kind: MsgChecked, ID: 6, Blob: []byte{1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 0, 0, 0, 0, 0}},
		{Kind: MsgDurables, Blob: AppendDurableClocks(nil, []DurableClock{{Partition: 1, Actor: 7, Clock: *clock}}, 0)},
		{Kind: MsgDurables, Flags: FlagRecent,
			Blob: AppendDurableClocks(nil, []DurableClock{{Actor: 7, Since: 9, Clock: *clock}}, FlagRecent)},
		{Kind: MsgUses, Blob: []byte{0, 1, 0, 2, 1, 'k'}},
		{Kind: MsgFsync, ID: 4, Blob: someFsyncRequest.Encode()},
		{Kind: MsgFsynced, ID: 4, Blob: someFsyncReport().Encode()},
		{Kind: MsgFollows, ID: 4, Flags: FlagOfResult,
			Blob: AppendKeyVectors(nil, []KeyVector{{[]byte("k"), row.Vector}})},
		{Kind: MsgFollows, ID: 4, Flags: FlagFlushed, Blob: AppendKeyVectors(nil, nil), Clock: clock},
		{Kind: MsgStrong, Blob: []byte{1, 2, 3}},
		{Kind: MsgOp, ID: 1, Op: &Op{Code: types.Named("get"), Key: []byte("k"), NoTouch: true}},
		{Kind: MsgLease, ID: 1 << 40},
		{Kind: MsgLeased, ID: 1 << 40, Digest: 150, ActorID: 7},
		{Kind: MsgList, ID: 32, Partition: 1, Digest: 5, Compare: &Compare{At: 100}},
		{Kind: MsgListed, ID: 33, Partition: 1, Digest: 6, Compare: &Compare{
			Digests: []KeyDigest{{Slot: 3, Key: []byte("k"), Digest: 1}},
		}},
		{Kind: MsgSync, Flags: FlagTaken, ID: 34, Partition: 1, ActorID: 7, Clock: clock,
			Repair: &Repair{Durable: clock},
			Rows:   []KeyRow{{Slot: 3, Key: []byte("k"), Row: causal.Row{Vector: row.Vector}}}},
		{Kind: MsgSync, ID: 4, Flags: FlagClockOnly, Partition: 1, ActorID: 7, Clock: clock,
			Repair: &Repair{Durable: clock}},
		{Kind: MsgOp, ID: 1, Op: &Op{Code: types.Named("get"), Key: []byte("k"), AtHome: true}},
		{Kind: MsgHorizon, ID: 28, Digest: 3, Partition: 1, ActorID: 9, Repair: &Repair{
			Boots: []Boot{{Node: 5, Incarnation: 6}},
		}},
		{Kind: MsgBelowHorizon, ID: 28, Partition: 1, ActorID: 9, Clock: clock},
		{Kind: MsgBelowHorizon, ID: 29, Partition: 1, ActorID: 9, Flags: FlagRefused},
		{Kind: MsgOp, ID: 1, Op: new(CountSharded())},
		{Kind: MsgSums, Flags: FlagHeavyByKey, ID: 17, Partition: 1, Watermark: row.Vector, Compare: &Compare{
			At: 4, Leaves: []Leaf{{Depth: 1, Slot: 3}},
		}},
		{Kind: MsgSums, Flags: FlagTombstones | FlagLearner, ID: 17, Partition: 1, Watermark: row.Vector,
			Compare: &Compare{At: 4, Leaves: []Leaf{{Depth: 1, Slot: 3}}}},
		{Kind: MsgKeys, Flags: FlagTombstones | FlagLearner, ID: 18, Partition: 1, Watermark: row.Vector,
			Compare: &Compare{At: 4, Leaves: []Leaf{{Depth: 1, Slot: 3}}}},
	}
}

var someHeader = Header{Version: ProtocolVersion, State: StateNoCoordinate, Epoch: 3, HLC: 1 << 40}

func encode(h Header, msgs []Message, maxBytes int) (frames [][]byte) {
	const room = 12
	AppendFrames(nil, h, Encoded{}, msgs, maxBytes, room, func(unit []byte) {
		if len(unit)-room > maxBytes { // it is kept as it is
			frames = append(frames, unit[room:])
			clear(unit[:room])
			return
		}
		frames = append(frames, bytes.Clone(unit[room:]))
		clear(unit[:room]) // emit may overwrite the reserved prefix
	})
	return frames
}

func TestEveryItemRoundTrips(t *testing.T) {
	msgs := oneOfEach()
	for i := range msgs {
		msgs[i].Deadline = 1234 // of the frame, so of all its items
	}
	frames := encode(someHeader, msgs, 1<<20)
	if len(frames) != 1 {
		t.Fatalf("%d frames", len(frames))
	}
	h, got, err := DecodeFrame(frames[0])
	want := someHeader
	want.Deadline = 1234
	if err != nil || h != want {
		t.Fatalf("header %+v, %v", h, err)
	}
	for i := range msgs {
		if !reflect.DeepEqual(got[i], msgs[i]) {
			t.Errorf("item %d: got %+v, want %+v", i, got[i], msgs[i])
		}
	}
}

func TestEveryKindIsCovered(t *testing.T) {
	seen := map[Kind]bool{}
	for _, msg := range oneOfEach() {
		seen[msg.Kind] = true
	}
	for k := MsgInvalid + 1; k < itemKinds; k++ {
		if !seen[k] && k != MsgUnsupported { // which decodes as another kind: see TestUnknownItemsAreRefused
			t.Errorf("kind %d has no example", k)
		}
	}
}

// Operations with different deadlines cannot share a header. Everything else keeps its order and fills frames.
func TestFramesAreSplitByDeadlineAndSize(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		maxBytes := rapid.IntRange(1, 400).Draw(t, "maxBytes")
		var msgs []Message
		for i := range rapid.IntRange(0, 30).Draw(t, "items") {
			msg := Message{Kind: MsgMap, ID: uint64(i), Blob: make([]byte, rapid.IntRange(0, 120).Draw(t, "size"))}
			if rapid.Bool().Draw(t, "op") {
				msg = Message{
					Kind: MsgOp, ID: uint64(i), Op: &Op{Code: types.Named("get"), Key: []byte("k")},
					Deadline: rapid.Int64Range(1, 3).Draw(t, "deadline"),
				}
			}
			msgs = append(msgs, msg)
		}
		next := 0
		for _, f := range encode(someHeader, msgs, maxBytes) {
			_, got, err := DecodeFrame(f)
			if err != nil || len(got) == 0 {
				t.Fatalf("frame of %d items: %v", len(got), err)
			}
			if len(f) > maxBytes && len(got) > 1 {
				t.Fatalf("a frame of %d items and %d bytes, more than %d", len(got), len(f), maxBytes)
			}
			for _, msg := range got {
				want := msgs[next]
				if msg.ID != want.ID || msg.Kind != want.Kind || msg.Kind == MsgOp && msg.Deadline != want.Deadline {
					t.Fatalf("item %d: got %+v, want %+v", next, msg, want)
				}
				next++
			}
		}
		if next != len(msgs) {
			t.Fatalf("%d of %d items arrived", next, len(msgs))
		}
	})
}

func TestAFrameHasABoundedNumberOfItems(t *testing.T) {
	msgs := make([]Message, MaxMessages+5)
	for i := range msgs {
		msgs[i] = Message{Kind: MsgAck, ID: uint64(i)}
	}
	frames := encode(someHeader, msgs, 1<<30)
	if len(frames) != 2 {
		t.Fatalf("%d frames", len(frames))
	}
	_, rest, err := DecodeFrame(frames[1])
	if err != nil || len(rest) != 5 {
		t.Fatalf("the second frame has %d items, %v", len(rest), err)
	}
	tooMany := append(frames[0], frames[1][headerSize:]...)
	if _, _, err := DecodeFrame(tooMany); !errors.Is(err, ErrMalformed) {
		t.Fatalf("more than MaxItems: %v", err)
	}
}

// A length is checked against what can follow before anything is allocated for it.
func TestLengthsAreCheckedBeforeAllocating(t *testing.T) {
	head := someHeader.append(nil)
	for name, body := range map[string][]byte{
		"an item of 4 GiB": {byte(MsgMap), 0, 0xff, 0xff, 0xff, 0xff, 1},
		"a key of 2^60 bytes": {byte(MsgRead), 0, 0, 0, 0, 14, 1, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
			0xff, 0xff, 0x0f},
		"a row of 4 GiB": {byte(MsgRow), 0, 0, 0, 0, 5, 1, 0xff, 0xff, 0xff, 0xff},
		"2^35 log entries": {byte(MsgSynced), 0, 0, 0, 0, 16, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0xff,
			0xff, 0x7f},
		"a slot beyond the last":  {byte(MsgRead), 0, 0, 0, 0, 6, 1, 0, 0, 0x40, 0, 0},
		"an operation cut short":  {byte(MsgOp), 0, 0, 0, 0, 6, 1, 0, 0, 0, 0, 0},
		"a kind without a length": {byte(itemKinds), 0, 0, 0},
	} {
		frame := append(bytes.Clone(head), body...)
		allocated := testing.AllocsPerRun(100, func() { // other goroutines allocate a little meanwhile
			if _, _, err := DecodeFrame(frame); !errors.Is(err, ErrMalformed) {
				t.Errorf("%s: %v", name, err)
			}
		})
		if allocated > 30 {
			t.Errorf("%s: %v allocations", name, allocated)
		}
	}
}

// Decoding never panics, and any frame that decodes survives a round trip.
func FuzzDecodeFrame(f *testing.F) {
	for _, msg := range oneOfEach() {
		f.Add(encode(someHeader, []Message{msg}, 1<<20)[0])
	}
	f.Add(encode(someHeader, oneOfEach(), 1<<20)[0])
	f.Fuzz(func(t *testing.T, frame []byte) {
		h, msgs, err := DecodeFrame(frame)
		if err != nil {
			if !errors.Is(err, ErrMalformed) || len(msgs) != 0 {
				t.Fatalf("%d items, %v", len(msgs), err)
			}
			return
		}
		msgs = slices.DeleteFunc(msgs, func(msg Message) bool {
			return msg.Kind == MsgInvalid || msg.Flags == FlagRefused
		})
		again := encode(h, msgs, 1<<30)
		if len(msgs) == 0 {
			return
		}
		_, second, err := DecodeFrame(again[0])
		if err != nil || len(second) != len(msgs) {
			t.Fatalf("%d items came back as %d, %v", len(msgs), len(second), err)
		}
		for i := range msgs {
			msgs[i].Deadline, second[i].Deadline = 0, 0 // without an operation inside, a frame has no deadline
			if !reflect.DeepEqual(msgs[i], second[i]) {
				t.Fatalf("item %d: %+v came back as %+v", i, msgs[i], second[i])
			}
		}
	})
}

// Items that were encoded before come first, in the same frame as far as that has room.
func TestEncodedItemsComeFirst(t *testing.T) {
	all := oneOfEach()[1:]
	for k := range all {
		var first Encoded
		for i := range k {
			first.Bytes = all[i].Append(first.Bytes)
		}
		first.Count = k
		for _, rest := range [][]Message{all[k:], nil} {
			var got []Message
			AppendFrames(nil, someHeader, first, rest, len(first.Bytes)+headerSize+40, 3, func(unit []byte) {
				_, msgs, err := DecodeFrame(bytes.Clone(unit[3:]))
				if err != nil {
					t.Fatal(err)
				}
				if len(msgs) == 1 && msgs[0].Kind == MsgLargeAnswer && all[len(got)].Kind != MsgLargeAnswer {
					return // what follows is larger than the usual frame here
				}
				got = append(got, msgs...)
			})
			if len(got) != k+len(rest) {
				t.Fatalf("%d of %d items", len(got), k+len(rest))
			}
			for i := range got {
				if got[i].Kind != all[i].Kind || got[i].ID != all[i].ID {
					t.Fatalf("item %d is %v", i, got[i].Kind)
				}
			}
		}
	}
}
