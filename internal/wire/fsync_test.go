package wire

import (
	"reflect"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

var someFsyncRequest = FsyncRequest{Partitions: []ring.Partition{0, 9}, Behind: []ring.Partition{9}}

func someFsyncReport() FsyncReport {
	p := PartitionReport{Partition: 9, Serves: true, InSync: true}
	p.Clock.Add(causal.Dot{Actor: 7, Seq: 1})
	p.Clock.Add(causal.Dot{Actor: 7, Seq: 3})
	p.Durable.Add(causal.Dot{Actor: 7, Seq: 1})
	return FsyncReport{W: 2, Lost: true, LostAgo: 1500, Partitions: []PartitionReport{{Hints: true}, p}}
}

func TestFsyncBlobsRoundTrip(t *testing.T) {
	if q, err := DecodeFsyncRequest(someFsyncRequest.Encode()); err != nil || !reflect.DeepEqual(q, someFsyncRequest) {
		t.Errorf("request: %+v, %v", q, err)
	}
	blob := someFsyncReport().Encode()
	if r, err := DecodeFsyncReport(blob); err != nil || !reflect.DeepEqual(r, someFsyncReport()) {
		t.Errorf("report: %+v, %v", r, err)
	}
	for n := range blob {
		if _, err := DecodeFsyncReport(blob[:n]); err == nil {
			t.Errorf("the first %d bytes of a report were accepted", n)
		}
	}
}

func FuzzFsyncBlobs(f *testing.F) {
	f.Add(someFsyncRequest.Encode())
	f.Add(someFsyncReport().Encode())
	f.Fuzz(func(t *testing.T, blob []byte) {
		if q, err := DecodeFsyncRequest(blob); err == nil {
			if again, err := DecodeFsyncRequest(q.Encode()); err != nil || !reflect.DeepEqual(again, q) {
				t.Errorf("%+v became %+v, %v", q, again, err)
			}
		}
		if r, err := DecodeFsyncReport(blob); err == nil {
			if again, err := DecodeFsyncReport(r.Encode()); err != nil || !reflect.DeepEqual(again, r) {
				t.Errorf("%+v became %+v, %v", r, again, err)
			}
		}
	})
}
