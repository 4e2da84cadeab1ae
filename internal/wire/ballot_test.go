package wire

import (
	"slices"
	"testing"

	"shoal/ring"
)

func TestABallotSurvivesEncoding(t *testing.T) {
	many := make(Ballot, 300)
	for i := range many {
		many[i] = ring.NodeID(i%200) << 40
	}
	for _, b := range []Ballot{nil, {0}, {7, 0, 7, 1 << 63, 0}, many} {
		if got, ok := DecodeBallot(b.Encode()); !ok || !slices.Equal(got, b) {
			t.Errorf("%v was decoded as %v, %v", b, got, ok)
		}
	}
}

func TestAMalformedBallotIsRefused(t *testing.T) {
	for name, in := range map[string][]byte{
		"a truncated node ID": Ballot{7}.Encode()[:5],
		"an unknown index":    append(Ballot{7}.Encode(), 2),
		"a truncated index":   append(Ballot{7}.Encode(), 0x80),
		"too many partitions": make(Ballot, ring.Slots+1).Encode(),
	} {
		if _, ok := DecodeBallot(in); ok {
			t.Errorf("a ballot with %s was accepted", name)
		}
	}
}
