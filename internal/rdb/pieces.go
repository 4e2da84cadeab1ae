package rdb

import "math"

// The most that one piece of a value holds. Only a piece of one element can have more bytes.
const (
	PieceElements = 1000
	PieceBytes    = 512 << 10
)

// pieces collects the elements of a value.
type pieces struct {
	Value
	// full takes each piece but the last, and reports whether to go on. If it is nil, the value stays whole.
	full            func(Value) bool
	elements, bytes int
}

// admit makes room for one more element, and reports whether it should be added.
func (r *reader) admit(out *pieces, size int) bool {
	if !r.bad && out.full != nil && out.elements > 0 && (out.elements == PieceElements || out.bytes+size > PieceBytes) {
		if !out.full(out.Value) {
			r.fail("the caller stopped reading")
		}
		*out = pieces{Value: Value{Kind: out.Kind}, full: out.full}
	}
	out.elements++
	out.bytes += size
	return !r.bad
}

func (r *reader) addItems(out *pieces, items ...[]byte) {
	for _, x := range items {
		if r.admit(out, len(x)) {
			out.Items = append(out.Items, x)
		}
	}
}

func (r *reader) addField(out *pieces, field, value []byte, deadline int64) {
	if !r.admit(out, len(field)+len(value)) {
		return
	}
	if deadline != 0 && out.Deadlines == nil {
		out.Deadlines = make([]int64, len(out.Items)/2)
	}
	out.Items = append(out.Items, field, value)
	if out.Deadlines != nil {
		out.Deadlines = append(out.Deadlines, deadline)
	}
}

func (r *reader) addMember(out *pieces, member []byte, score float64) {
	if math.IsNaN(score) {
		r.fail("a score is not a number")
	}
	if r.admit(out, len(member)) {
		out.Items, out.Scores = append(out.Items, member), append(out.Scores, score)
	}
}

func (r *reader) addEntry(out *pieces, e Entry) {
	size := 0
	for _, x := range e.Fields {
		size += len(x)
	}
	if r.admit(out, size) {
		if out.Stream == nil {
			out.Stream = &Stream{}
		}
		out.Stream.Entries = append(out.Stream.Entries, e)
	}
}
