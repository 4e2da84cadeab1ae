package strong

import (
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/causal"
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
