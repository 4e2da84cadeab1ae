package wire

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// Place returns what the rules say about all keys that an operation names: ring.AlwaysHome if that is the place of
// any, and ring.AlwaysHere if it is the place of all.
func (op *Op) Place(rules ring.SiteRules) ring.Place {
	if len(rules) == 0 {
		return ring.ByCommand
	}
	place := rules.PlaceOf(op.Key)
	if !op.Code.Spans() {
		return place
	}
	types.NamedKeys(op.Code, op.Key, op.Args, func(key []byte, _ types.Code, _ [][]byte) {
		place = JoinPlaces(place, rules.PlaceOf(key))
	})
	return place
}

// JoinPlaces returns the place of a command on keys of two places.
func JoinPlaces(a, b ring.Place) ring.Place {
	switch {
	case a == b:
		return a
	case a == ring.AlwaysHome || b == ring.AlwaysHome:
		return ring.AlwaysHome
	}
	return ring.ByCommand
}

// Class returns where an operation runs under the rules. No rule keeps a site that is cut off from evicting or flushing
// its keys.
func (op *Op) Class(rules ring.SiteRules) types.Class {
	switch {
	case op.Code == types.Drop && op.Place(rules) == ring.AlwaysHome: // the next read of the key goes there
		return types.PrefersHome
	case !op.Code.Keyed(), op.Code == types.Evict, op.Code == types.ClearEviction, op.Code == types.Drop,
		op.Code == types.EndCounter, op.Code == types.EndCollection:
		return types.Local
	case op.AtHome:
		return types.OnlyHome
	}
	return ClassIn(op.Place(rules), types.ClassOf(op.Code, op.Args))
}

// ClassIn returns the class that a command has on keys of a place.
func ClassIn(place ring.Place, class types.Class) types.Class {
	switch place {
	case ring.AlwaysHere:
		return types.Local
	case ring.AlwaysHome:
		return types.OnlyHome
	}
	return class
}

// KeyVector is the version vector of a key's row.
type KeyVector struct {
	Key    []byte
	Vector causal.Vector
}

// AppendKeyVectors appends the Blob of a MsgFollows.
func AppendKeyVectors(b []byte, list []KeyVector) []byte {
	for i := range list {
		b = list[i].Vector.Append(appendBytes(b, list[i].Key))
	}
	return b
}

// DecodeKeyVectors decodes such a Blob. The keys alias it. The error wraps ErrMalformed.
func DecodeKeyVectors(blob []byte) (list []KeyVector, err error) {
	r := reader{b: blob}
	for len(r.b) > 0 && r.err == nil {
		list = append(list, KeyVector{Key: r.bytes(), Vector: r.vector()})
	}
	if r.err != nil {
		return nil, r.err
	}
	return list, nil
}
