package wire

import (
	"bytes"
	"math"
	"reflect"
	"slices"
	"testing"

	"shoal/ring"
)

func TestQuotaIsDecoded(t *testing.T) {
	want := Quota{Bytes: 1 << 40, Window: 300, Partitions: []ring.Partition{0, 3, 255}}
	blob := want.Encode()
	if got, ok := DecodeQuota(blob); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, ok)
	}
	for n := range blob {
		if _, ok := DecodeQuota(blob[:n]); ok {
			t.Errorf("accepted the first %d bytes", n)
		}
	}
	for _, bad := range []Quota{{Bytes: -1}, {Window: -1}, {Partitions: []ring.Partition{4, 4}}} {
		if _, ok := DecodeQuota(bad.Encode()); ok {
			t.Errorf("accepted %+v", bad)
		}
	}
}

func TestTheRoundOfAQuotaFollowsTheFieldsOfEarlierReleases(t *testing.T) {
	earlier := Quota{Bytes: 1000, Window: 300, Partitions: []ring.Partition{4}}
	want := earlier
	want.Round, want.Floor = 9, -1<<40
	blob := want.Encode()
	if !bytes.HasPrefix(blob, earlier.Encode()) {
		t.Errorf("%x does not begin with %x", blob, earlier.Encode())
	}
	if got, ok := DecodeQuota(append(blob, 7)); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, ok)
	}
}

func TestSurveyIsDecoded(t *testing.T) {
	want := Survey{Round: 300, Tiers: []Tier{{Score: math.MaxInt64, Bytes: 1 << 40}, {Score: -1 << 41, Bytes: 1}}}
	blob := want.Encode()
	if got, ok := DecodeSurvey(append(blob, 7)); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, ok)
	}
	for n := range blob {
		if _, ok := DecodeSurvey(blob[:n]); ok {
			t.Errorf("accepted the first %d bytes", n)
		}
	}
	if got, _ := DecodeSurvey(Survey{Tiers: []Tier{{Bytes: -1}}}.Encode()); got.Tiers[0].Bytes != maxTierBytes {
		t.Errorf("a tier has %d bytes", got.Tiers[0].Bytes)
	}
}

func FuzzDecodeQuota(f *testing.F) {
	f.Add(Quota{Bytes: 1000, Window: 10, Partitions: []ring.Partition{1, 2}}.Encode())
	f.Fuzz(func(t *testing.T, blob []byte) {
		q, ok := DecodeQuota(blob)
		if again, _ := DecodeQuota(q.Encode()); ok && !reflect.DeepEqual(q, again) ||
			q.Bytes < 0 || q.Window < 0 || !slices.IsSorted(q.Partitions) {
			t.Errorf("%+v became %+v", q, again)
		}
	})
}
