package strong

import (
	"reflect"
	"slices"
	"strconv"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// keyRecorder is a Loader whose rows are all on disk.
type keyRecorder struct {
	Loader
	keys []string
}

func (*keyRecorder) InMemory() bool          { return false }
func (l *keyRecorder) Prefetch(ref wire.Ref) { l.keys = append(l.keys, string(ref.Key)) }

func TestEveryKeyOfAnEntryIsPrefetched(t *testing.T) {
	a, _ := newApplier()
	loader := &keyRecorder{}
	a.loader = loader
	data, _ := appendRow(appendNumbers(nil, uint64(recordPut)), []byte("put"), causal.Row{})
	data = appendNumbers(data, uint64(recordFlushed), uint64(recordWriter), 7, uint64(recordResults))
	data = appendOutcome(data, someWrite(), 0)
	data = appendBytes(appendNumbers(data, uint64(recordExpire)), []byte("expired"))
	data = appendBytes(appendNumbers(data, uint64(recordCollect)), []byte("collected"))
	a.prefetch([]*pb.Entry{{Data: data}, {Type: pb.EntryConfChangeV2.Enum(), Data: data}})
	if want := []string{"put", "expired", "collected"}; !slices.Equal(loader.keys, want) {
		t.Errorf("got %q, want %q", loader.keys, want)
	}
}

func someKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, strconv.Itoa(i))
	}
	return keys
}

func TestTheRowsOfAnEntryAreTouchedInWindows(t *testing.T) {
	a, store := newApplier()
	keys := someKeys(2*touchWindow + 5)
	var data []byte
	for _, key := range keys {
		data, _ = appendRow(appendNumbers(data, uint64(recordWriter), 7, uint64(recordPut)), []byte(key), causal.Row{})
	}
	if _, err := a.applyRecords(appendNumbers(data, uint64(recordClocks), 1, 2, 3)); err != nil {
		t.Fatal(err)
	}
	if want := slices.Collect(slices.Chunk(keys, touchWindow)); !reflect.DeepEqual(store.touched, want) {
		t.Errorf("got %q, want %q", store.touched, want)
	}
}

func TestTheRowsOfSeveralRequestsAreTouchedTogether(t *testing.T) {
	a, store := newApplier()
	keys := someKeys(2 * touchWindow)
	var queue []*request
	for some := range slices.Chunk(keys, 5) {
		r := &request{}
		for _, key := range some {
			r.ops = append(r.ops, wire.Op{Code: types.Named("get"), Key: []byte(key)})
		}
		queue = append(queue, r)
	}
	queue[0].next, queue[1].ended = 4, true
	want := [][]string{slices.Concat(keys[4:5], keys[10:10+touchWindow-1])}
	if n := a.touchQueue(queue); n != touchWindow || !reflect.DeepEqual(store.touched, want) {
		t.Errorf("got %d operations and %q, want %q", n, store.touched, want)
	}
}
