package engine

import (
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// Checksums protect the decoders, but they must still survive arbitrary bytes.
func TestDecodersSurviveAnyBytes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 50_000 {
		b := make([]byte, rng.IntN(64))
		for i := range b {
			b[i] = byte(rng.Uint32())
			if rng.IntN(3) == 0 {
				b[i] = byte(rng.IntN(3))
			}
		}
		_, _ = format.ParseRow(append([]byte{format.SpaceData}, b...))
		_, _ = format.ParseDot(b)
		_, _ = decodeRun(b)
		_, _ = decodeReplica(b)
		_, _ = format.Unseal(nil, b)
		sealed := append(make([]byte, format.SealSize), b...)
		format.Seal([]byte("n"), sealed)
		_, _ = format.DecodeLog(causal.Dot{}, []byte("n"), sealed)
	}
}

func TestReplicaSnapshotsRoundTrip(t *testing.T) {
	var c causal.Clock
	for _, d := range []causal.Dot{{Actor: 1, Seq: 1}, {Actor: 1, Seq: 5}, {Actor: 9, Seq: 2}} {
		c.Add(d)
	}
	b := append(make([]byte, 8),
		format.AppendBlock(format.AppendBlock(nil, c.Append(nil)), (&causal.Clock{}).Append(nil))...)
	b = causal.Vector{{Actor: 3, Seq: 4}}.Append(b)
	r, err := decodeReplica(b)
	must(t, err)
	if !r.Clock.Equal(&c) || !r.Flushed.IsZero() || r.Watermark.Of(3) != 4 {
		t.Fatalf("%+v", r)
	}
}
