package types

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/rdb"
)

// Exported is a saved row as Redis can hold it.
type Exported struct {
	Value    rdb.Value // what reads show
	Expiry   int64     // Unix ms; 0: none
	Siblings int       // conflicting values that Value lacks
}

// ExportRow converts a saved row. The result may alias it.
func ExportRow(saved []byte) (Exported, error) {
	versions, err := loadRow(saved)
	if err != nil {
		return Exported{}, err
	}
	if v := &versions[0]; len(versions) == 1 && v.Kind == causal.KindString {
		return Exported{Value: rdb.Value{Kind: rdb.String, Items: [][]byte{v.Payload}}, Expiry: v.Expiry}, nil
	}
	c := callOnSaved(versions)
	shown := *c.shown()
	return Exported{dumpedValue(c, &shown), shown.Expiry, hiddenVersions(versions, shown.Kind)}, nil
}

// CollapseSaved returns a saved row that has only what reads show, and reports whether conflicting values were left
// out. The result may alias saved.
func CollapseSaved(saved []byte) (row []byte, collapsed bool, err error) {
	versions, err := loadRow(saved)
	if err != nil || len(versions) == 1 {
		return saved, false, err
	}
	c := callOnSaved(versions)
	shown := *c.shown()
	collapsed = hiddenVersions(versions, shown.Kind) > 0
	hasOtherTTL := func(v causal.Version) bool { return v.Expiry != shown.Expiry }
	if collapsed || !shown.Kind.Element() {
		value := dumpedValue(c, &shown)
		versions, _ = c.restored(&value) // no element occurs twice in it
	} else if !slices.ContainsFunc(versions, hasOtherTTL) {
		return saved, false, nil
	}
	for i := range versions {
		versions[i].Expiry = shown.Expiry
	}
	row, err = appendSaved(nil, versions)
	return row, collapsed, err
}

// callOnSaved returns a call on the versions of a saved row. Its time is 0, when every version is live: whoever loads
// the result drops what has expired.
func callOnSaved(versions []causal.Version) *Call {
	last := causal.Dot{Actor: 1}
	for i := range versions {
		last.Seq++
		versions[i].Dot, versions[i].HLC = last, last.Seq
	}
	return &Call{Rules: &Rules{}, Snapshot: Snapshot{Row: causal.Row{Versions: versions, Vector: causal.Vector{last}}}}
}

// hiddenVersions counts the values that reads do not show, where the key's type is that of the kind shown. A collection
// of another type counts once. The versions are ordered from oldest to newest.
func hiddenVersions(versions []causal.Version, shown causal.Kind) (n int) {
	newest, otherTypes := map[string][]byte{}, map[causal.Kind]bool{}
	for i := len(versions) - 1; i >= 0; i-- {
		v := &versions[i]
		name, value := []byte(nil), v.Payload
		if v.Kind.Element() {
			name, value = v.Element()
		}
		switch {
		case v.Kind != shown && v.Kind.Element():
			otherTypes[v.Kind] = true
		case v.Kind != shown:
			n++
		case v.Kind == causal.KindSet || v.Kind == causal.KindStream: // their concurrent versions merge
		case v.Kind == causal.KindString && causal.IsHyperLogLog(value) &&
			causal.IsHyperLogLog(versions[len(versions)-1].Payload):
		default:
			if winner, ok := newest[string(name)]; !ok {
				newest[string(name)] = value
			} else if !bytes.Equal(value, winner) {
				n++
			}
		}
	}
	return n + len(otherTypes)
}
