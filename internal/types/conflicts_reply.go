package types

import (
	"bytes"
	"fmt"

	"shoal/internal/conflict"
)

// ConflictFields is how many elements of an array AppendConflict appends.
const ConflictFields = 3

// AppendConflict appends a conflict to a Tree reply: its kind, its element or null, and its rivals. A rival is an array
// of its value or null, its ID, when it was written, and when it expires or 0.
func AppendConflict(b []byte, x conflict.Conflict) []byte {
	b = appendBulkOrNull(appendBulk(b, []byte(x.Kind.String())), x.Element, !x.Kind.OfElement())
	b = appendArray(b, len(x.Rivals))
	for _, r := range x.Rivals {
		b = appendBulk(appendBulkOrNull(appendArray(b, 4), r.Value, r.Deleted), []byte(r.ID))
		b = appendInt(appendInt(b, r.Written), r.Expiry)
	}
	return b
}

const nullTree = "_\r\n"

func appendBulkOrNull(b, value []byte, null bool) []byte {
	if null {
		return append(b, nullTree...)
	}
	return appendBulk(b, value)
}

// DecodeConflicts parses the value of a reply of CONFLICTS GET. The results alias it. Each conflict has a first rival,
// which is no deletion.
func DecodeConflicts(reply []byte) (context []byte, list []conflict.Conflict, err error) {
	r := replyReader{b: reply}
	r.line('*')
	context = r.bulk()
	for range r.line('*') {
		r.line('*')
		var x conflict.Conflict
		kind, known := conflict.KindNamed(string(r.bulk()))
		x.Kind, r.bad = kind, r.bad || !known
		x.Element, _ = r.bulkOrNull()
		for range r.line('*') {
			r.line('*')
			var rival conflict.Rival
			rival.Value, rival.Deleted = r.bulkOrNull()
			rival.ID, rival.Written, rival.Expiry = string(r.bulk()), r.line(':'), r.line(':')
			x.Rivals = append(x.Rivals, rival)
		}
		r.bad = r.bad || len(x.Rivals) == 0 || x.Rivals[0].Deleted
		list = append(list, x)
	}
	if r.bad || len(r.b) > 0 {
		return nil, nil, fmt.Errorf("not a reply of CONFLICTS GET: %.200q", reply)
	}
	return context, list, nil
}

func (r *replyReader) bulkOrNull() (value []byte, null bool) {
	if r.b, null = bytes.CutPrefix(r.b, []byte(nullTree)); null {
		return nil, true
	}
	return r.bulk(), false
}
