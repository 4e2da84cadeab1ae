package engine

import (
	"encoding/binary"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

// The bound of a partition is a vector that covers the vectors of all its rows in Pebble. It is ingested together with
// those rows. A partition whose rows were stored without a bound gets one only after it has been empty.

func boundName(p ring.Partition) []byte {
	return binary.BigEndian.AppendUint16(format.AppendMeta(nil, "bound"), uint16(p))
}

// readBound returns the bound of a partition, if it has one. Any goroutine may call it.
func readBound(store *sorted.Store, p ring.Partition) (bound causal.Vector, known bool) {
	payload, err := store.Header(boundName(p))
	if err == nil && payload != nil {
		bound, _, err = causal.DecodeVector(payload)
		return bound, err == nil
	}
	names := namesOf(format.SpaceData, p)
	return nil, !store.Holes.Spans().Overlaps(names) && !store.MayHave(names.From, names.To)
}

// raisedBounds returns the bounds that must be stored with the sorted rows of a checkpoint. An empty value deletes one.
// Below format 4 no bound is created. One exists all the same if the run file was lost, and must stay true.
func raisedBounds(store *sorted.Store, spill *rows.Spill) (raised []pair) {
	spill.Vectors(func(p ring.Partition, all causal.Vector, err error) {
		name := boundName(p)
		if stored, _ := store.Header(name); stored == nil && !store.Hidden.Enabled() {
			return
		}
		bound, known := readBound(store, p)
		switch {
		case err != nil:
			raised = append(raised, pair{name: name})
		case known && !bound.CoversAll(all):
			value := bound.Join(all).Append(make([]byte, format.SealSize))
			format.Seal(name, value)
			raised = append(raised, pair{name, value})
		}
	})
	return raised
}
