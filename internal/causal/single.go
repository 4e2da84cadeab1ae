package causal

import "encoding/binary"

// Nearly every row has a single version, and nearly every write replaces one. This file has fast paths for that case.
// They never change a result: anything unusual takes the general path, and a test compares the two.

// decodeSingle decodes a well-formed row with one version. versions is nil if b is anything else.
func (a *Arena) decodeSingle(b []byte) (versions []Version, vector Vector) {
	const maxSingleActors = 16
	if len(b) < 2 || b[0] != Format || b[1] == 0 || b[1] > maxSingleActors {
		return nil, nil
	}
	var ok bool
	vector, b = a.takeDots(int(b[1]))[:b[1]], b[2:]
	for i := range vector {
		if len(b) < 8 {
			return nil, nil
		}
		d := &vector[i]
		d.Actor = Actor(binary.BigEndian.Uint64(b))
		if d.Seq, b, ok = cutUvarint(b[8:]); !ok || d.Seq == 0 || i > 0 && vector[i-1].Actor >= d.Actor {
			return nil, nil
		}
	}
	if len(b) == 0 || b[0] != 1 {
		return nil, nil
	}
	versions = append(a.takeVersions(1), Version{})
	v, d := &versions[0], decoder{b: b[1:]}
	at := d.version(v)
	if d.err != nil || len(d.b) > 0 || at >= uint64(len(vector)) || v.Expiry < 0 {
		return nil, nil
	}
	v.Dot.Actor = vector[at].Actor
	if v.Dot.Seq == 0 || v.Dot.Seq > vector[at].Seq || v.Dot.Actor == horizonActor || vector.listsSealed() {
		return nil, nil
	}
	return versions, vector
}

// replacesWithSingle returns the dot of the only version of in, if that dot is new here and in has seen all of row.
// Otherwise it returns nil. The result aliases the vector of in.
func (r *Replica) replacesWithSingle(row, in *Row) []Dot {
	if len(in.Versions) != 1 || in.Delta != nil || in.Elements != nil || row.Elements != nil {
		return nil
	}
	d := in.Versions[0].Dot
	if row.Vector.Covers(d) || !in.Vector.CoversAll(row.Vector) || r.Clock.Contains(d) ||
		in.Versions[0].FlushedBy(&r.Flushed) || in.Versions[0].IsShed() {
		return nil
	}
	for i := range in.Vector {
		if in.Vector[i] == d {
			return in.Vector[i : i+1 : i+1]
		}
	}
	return nil
}
