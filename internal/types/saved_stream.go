package types

import (
	"encoding/binary"
	"slices"

	"shoal/internal/binread"
	"shoal/internal/causal"
)

// unfoldStream returns the elements of a row with a mark for each actor in the place of a stream's folded mark, which
// the saved form does not have. It modifies the list, but no payload.
func unfoldStream(elements []causal.Version) []causal.Version {
	var h past
	eachOfStream(elements, streamHead, func(_ *causal.Version, _, value []byte) { h.join(value) })
	if h.folded.actorID == 0 {
		return elements
	}
	var sealed marks
	eachOfStream(elements, streamEntry, func(_ *causal.Version, name, _ []byte) {
		if x := entryOf(name, nil); h.isFolded(x.actorID, x.id) {
			sealed.raise(mark{x.actorID, x.id, sealed.of(x.actorID).n + 1})
		}
	})
	removed := mark{actorID: h.folded.actorID - 1, n: h.folded.n} // it counts the entries that are gone
	for _, m := range sealed {
		removed.n -= min(removed.n, m.n)
	}
	for _, m := range append(slices.Clip(sealed), removed) {
		m.n += h.actors.of(m.actorID).n
		h.actors.raise(m)
	}
	h.folded = mark{}
	eachOfStream(elements, streamHead, func(v *causal.Version, name, _ []byte) {
		v.Payload = causal.ElementPayload(name, h.append(nil))
	})
	eachOfStream(elements, streamGroup, func(v *causal.Version, name, value []byte) {
		r := binread.New(name[1:])
		r.Bytes() // the group's name
		if r.Rest()[0] == groupCursor {
			v.Payload = causal.ElementPayload(name, unfoldCursor(value, sealed))
		}
	})
	return elements
}

// unfoldCursor returns an encoded cursor with marks for the folded entries below its last delivered ID.
func unfoldCursor(encoded []byte, sealed marks) []byte {
	const beforeRead = 8 + streamIDBytes
	_, size := binary.Varint(encoded[beforeRead:])
	var given marks
	given.join(encoded[beforeRead+size:])
	below, _ := readStreamID(encoded[8:]).previous()
	for _, m := range sealed {
		given.raise(mark{actorID: m.actorID, id: m.id.min(below)})
	}
	return given.append(slices.Clone(encoded[:beforeRead+size]))
}

// eachOfStream calls f for the elements of one part of a stream.
func eachOfStream(elements []causal.Version, part byte, f func(v *causal.Version, name, value []byte)) {
	for i := range elements {
		if v := &elements[i]; v.Kind == causal.KindStream {
			if name, value := v.Element(); name[0] == part {
				f(v, name, value)
			}
		}
	}
}
