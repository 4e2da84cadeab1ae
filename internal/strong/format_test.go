package strong

import (
	"bytes"
	"reflect"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/golden"
)

func someHeader() (header, state) {
	h := header{
		generation: 1 << 40, replica: 7, unnamed: true, replaces: 9, secondRows: true,
		term: 5, vote: 11, commit: 21, base: 19, baseTerm: 3, last: 22,
	}
	return h, state{
		index: 20, term: 4, actor: 99, seen: causal.Vector{{Actor: 98, Seq: 4}, {Actor: 99, Seq: 1000}}, hlc: 1 << 50,
		members: []member{{7, 1}, {11, 2}, {13, 3}, {15, 4}}, confIndex: 17, open: true,
		conf: &pb.ConfState{
			Voters: []uint64{7, 13}, VotersOutgoing: []uint64{7, 11}, Learners: []uint64{15}, AutoLeave: new(false),
		},
	}
}

func someAdverts() *[ring.Databases]advert {
	return &[ring.Databases]advert{
		0: {generation: 5, replica: 7, term: 3, leader: 1 << 63, fit: true}, 15: {generation: 9, stores: true},
	}
}

// rowStore is a Store of single rows, enough to apply entries.
type rowStore struct {
	Store
	rows    map[string]causal.Row
	cleared causal.Vector
	touched [][]string // the keys of each call
}

func (s *rowStore) Look(ref wire.Ref) (causal.Row, error) { return s.rows[string(ref.Key)], nil }
func (s *rowStore) Put(ref wire.Ref, row causal.Row)      { s.rows[string(ref.Key)] = causal.Keep(row) }
func (s *rowStore) Delete(ref wire.Ref)                   { delete(s.rows, string(ref.Key)) }
func (s *rowStore) Expire(ref wire.Ref)                   { s.Delete(ref) }

func (s *rowStore) Touch(refs []wire.Ref) {
	var keys []string
	for _, ref := range refs {
		keys = append(keys, string(ref.Key))
	}
	s.touched = append(s.touched, keys)
}

func (s *rowStore) Clear(_ ring.Partition, _ causal.Dot, upTo causal.Vector) {
	clear(s.rows)
	s.cleared = upTo
}

func newApplier() (*applier, *rowStore) {
	s := &rowStore{rows: map[string]causal.Row{}}
	return &applier{disk: &disk{
		env:   &env{store: s, ring: &ring.Map{Q: 1}, cfg: Config{Limits: DefaultLimits}},
		state: state{actor: 99, confIndex: 17},
	}}, s
}

// someWrite is a peer's request that has run.
func someWrite() *request {
	return &request{token: 8, next: 1, ops: []wire.Op{{Code: types.Named("set")}}, results: []wire.Result{{}}}
}

// someEntry has every kind of record, and leaves only the key "stays".
func someEntry() []byte {
	a, _ := newApplier()
	o := newOverlay(a.disk)
	put := func(key string, seq uint64) {
		dot := causal.Dot{Actor: 99, Seq: seq}
		o.put([]types.Change{{Key: []byte(key), After: causal.Row{
			Versions: []causal.Version{{Dot: dot, Kind: causal.KindString, Payload: []byte("v")}},
			Vector:   causal.Vector{dot},
		}}}, int64(seq%2))
	}
	put("cleared", 1)
	o.open.data = appendNumbers(o.record(recordClear), 2)
	put("stays", 3)
	put("expired", 4)
	put("collected", 5)
	o.remove(recordExpire, []byte("expired"))
	o.remove(recordCollect, []byte("collected"))
	o.open.data = appendOutcome(o.record(recordResults), someWrite(), 0)
	o.open.data = o.record(recordFlushed)
	o.open.data = appendNumbers(o.record(recordConfirm), 17, 1)
	return appendNumbers(o.record(recordClocks), 5, 1234, 19)
}

func TestAllStoredAndSentFormsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/forms")
	h, s := someHeader()
	for _, form := range c.Forms("header", appendHeader(nil, &h, &s)) {
		gotHeader, gotState, err := decodeHeader(form)
		if err != nil || gotHeader != h || !reflect.DeepEqual(gotState, s) {
			t.Errorf("got %+v, %+v, %v", gotHeader, gotState, err)
		}
	}
	for _, form := range c.Forms("adverts", appendAdverts(nil, someAdverts())) {
		if got := readAdverts(binread.New(form)); got != *someAdverts() {
			t.Errorf("got %+v", got)
		}
	}
	full := [ring.Databases]advert{1: {generation: 7, replica: 9, stores: true, full: true, bytes: 1 << 20}}
	for _, form := range c.Forms("adverts of a full disk", appendAdverts(nil, &full)) {
		if got := readAdverts(binread.New(form)); got != full {
			t.Errorf("got %+v", got)
		}
	}
	for _, form := range c.Forms("entry", someEntry()) {
		a, store := newApplier()
		allHave, err := a.applyRecords(form)
		if err != nil || allHave != 19 || len(store.rows) != 1 || store.rows["stays"].Visible(0) == nil ||
			store.cleared.Of(99) != 1 || a.state.lastDot().Seq != 5 || a.state.hlc != 1234 || !a.state.confirmed ||
			!a.state.open {
			t.Errorf("got %+v and %+v, %d, %v", a.state, store, allHave, err)
		}
	}
}

func TestAnUnknownRecordIsNotSkipped(t *testing.T) {
	a, store := newApplier()
	if _, err := a.applyRecords(append([]byte{100}, someEntry()...)); err == nil || len(store.rows) > 0 {
		t.Errorf("got %v, and the rows %v", err, store.rows)
	}
}

func FuzzDecoders(f *testing.F) {
	h, s := someHeader()
	f.Add(appendHeader(nil, &h, &s))
	f.Add(appendAdverts(nil, someAdverts()))
	f.Add(someEntry())
	f.Add(wire.AppendOps(nil, []wire.Op{{Code: types.Watch, Key: []byte("k")}, wire.ListDatabase(1, 2, 3)}))
	f.Add(wire.AppendResults(nil, []wire.Result{{Form: types.Int, Int: 1}, {Status: wire.TryAgain, Err: "e"}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, s, err := decodeHeader(b); err == nil {
			encoded := appendHeader(nil, &h, &s)
			if h, s, err = decodeHeader(encoded); err != nil || !bytes.Equal(encoded, appendHeader(nil, &h, &s)) {
				t.Errorf("the header does not survive a round trip: %v", err)
			}
		}
		if adverts := readAdverts(binread.New(b)); len(appendAdverts(nil, &adverts)) > len(b) {
			t.Error("the adverts have grown")
		}
		a, _ := newApplier()
		_, _ = a.applyRecords(b)
		_, _ = wire.DecodeOps(b)
		_, _ = wire.DecodeResults(b)
	})
}
