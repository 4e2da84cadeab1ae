package causal

import "encoding/binary"

// The TTL of a hash field is data in the field's versions, so merging needs no rule for it. A version's "added" record
// may be a TTL record: an 8-byte deadline in Unix ms (0: none), a form, and what that form adds.
//
//	formValue    nothing. The value was written with this TTL.
//	formCounted  the HLC of the command that set the TTL, and the record of counted.go. An increment kept this TTL.
//	formChange   the HLC and lineage of the value that the command saw. It is a TTL change, without a value.
//
// The record of counted.go has the top byte of a sequence number where the form is, and that is never so high.
const (
	formValue = 0x80 + iota
	formCounted
	formChange

	formAt       = 8
	valueBytes   = formAt + 1
	countedBytes = valueBytes + 8
	changeBytes  = valueBytes + 16
)

// MaxFieldDeadline is the latest deadline of a field, in Unix ms. It is Redis's limit.
const MaxFieldDeadline = 1<<46 - 1

// form returns the form of the element's TTL record, or 0 if it has none.
func (x *element) form() byte {
	if len(x.added) <= formAt {
		return 0
	}
	switch f, n := x.added[formAt], len(x.added); {
	case f == formValue, f == formCounted && n >= countedBytes, f == formChange && n >= changeBytes:
		return f
	}
	return 0
}

// isChange reports whether the version is a TTL change, and so has no value.
func (x *element) isChange() bool { return x.form() == formChange }

// sum returns the record of counted.go, or nil if the value was not incremented.
func (x *element) sum() []byte {
	switch x.form() {
	case 0:
		return x.added
	case formCounted:
		return x.added[countedBytes:]
	}
	return nil
}

// lineage identifies the plain write from which a value descends by increments.
func (x *element) lineage() uint64 {
	if x.isChange() {
		return binary.BigEndian.Uint64(x.added[countedBytes:])
	}
	if sum := x.sum(); sum != nil {
		return mix(baseOf(sum))
	}
	return mix(x.dot)
}

// fieldTTL is a field's deadline, with the HLC of the command that set it. That is 0 if it came with the value.
type fieldTTL struct {
	deadline int64
	setAt    uint64
}

// ownTTL returns the TTL that the version's record states.
func (x *element) ownTTL() (t fieldTTL) {
	switch x.form() {
	case 0:
		return t
	case formCounted:
		t.setAt = binary.BigEndian.Uint64(x.added[valueBytes:])
	case formChange:
		t.setAt = x.hlc
	}
	t.deadline = int64(min(binary.BigEndian.Uint64(x.added), MaxFieldDeadline))
	return t
}

// over reports whether t wins over u. The newer wins, and on a tie the one that expires later.
func (t fieldTTL) over(u fieldTTL) bool {
	return ttl{at: t.deadline, hlc: t.setAt}.over(ttl{at: u.deadline, hlc: u.setAt})
}

// reaches reports whether the version's TTL applies to a value of the same field. A TTL never reaches a plain write
// that its command had not seen, but it does reach increments of the value that it saw.
func (x *element) reaches(value *element) bool {
	if x.isChange() && value.hlc <= binary.BigEndian.Uint64(x.added[valueBytes:]) {
		return true
	}
	return x.form() >= formCounted && value.sum() != nil && value.lineage() == x.lineage()
}

// orphaned is the deadline, long ago, of a TTL change whose value was concurrently removed.
const orphaned = 1

// ttlOf returns the TTL of a field whose newest version is x.
func ttlOf(x *element, others []element) fieldTTL {
	if x.isChange() {
		return fieldTTL{deadline: orphaned}
	}
	t := x.ownTTL()
	for i := range others {
		if y := &others[i]; y.reaches(x) && y.ownTTL().over(t) {
			t = y.ownTTL()
		}
	}
	return t
}

func appendRecord(b []byte, deadline int64, form byte) []byte {
	return append(binary.BigEndian.AppendUint64(b, uint64(deadline)), form)
}

// record returns the "added" record of a value that has this TTL and the given record of counted.go, which may be nil.
func (t fieldTTL) record(sum []byte) []byte {
	switch {
	case t == fieldTTL{} || sum == nil && t.deadline == 0:
		return sum
	case sum == nil:
		return appendRecord(make([]byte, 0, valueBytes), t.deadline, formValue)
	}
	b := appendRecord(make([]byte, 0, countedBytes+len(sum)), t.deadline, formCounted)
	return append(binary.BigEndian.AppendUint64(b, t.setAt), sum...)
}

// ValueRecord returns the "added" record of a plain write with a deadline, or nil if that is 0.
func ValueRecord(deadline int64) []byte { return fieldTTL{deadline: deadline}.record(nil) }

// HasFieldTTL reports whether v is a version of a hash field that states a TTL, or its removal.
func (v *Version) HasFieldTTL() bool {
	return v.Kind == KindHash && v.hasRecord() && v.recordForm() != 0
}

// hasRecord reports whether an element has an "added" record.
func (v *Version) hasRecord() bool { return len(v.Payload) > 0 && v.Payload[0]&1 != 0 }

// IsFieldTTLChange reports whether v is a version of a hash field that changes its TTL and has no value.
func (v *Version) IsFieldTTLChange() bool { return v.HasFieldTTL() && v.recordForm() == formChange }

// OwnFieldDeadline returns the deadline that a version of a hash field states, or 0.
func (v *Version) OwnFieldDeadline() int64 {
	_, x := v.element()
	return x.ownTTL().deadline
}

func (v *Version) recordForm() byte {
	_, x := v.element()
	return x.form()
}
