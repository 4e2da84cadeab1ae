package types

import (
	"reflect"
	"testing"
)

func TestRepliesWithReadsKeepTheirEncoding(t *testing.T) {
	const released = "\x05\x01a\x02bc\x03\x02hi"
	reads, reply := Reads{Keys: [][]byte{[]byte("a"), []byte("bc")}, More: true}, Reply{Form: Bulk, Value: []byte("hi")}
	if wrapped := reads.Wrap(reply); wrapped.Form != 8 || string(wrapped.Value) != released {
		t.Fatalf("wrapped as form %d, %q", wrapped.Form, wrapped.Value)
	}
	gotReads, gotReply, ok := UnwrapReads([]byte(released))
	if !ok || !reflect.DeepEqual(gotReads, reads) || !reflect.DeepEqual(gotReply, reply) {
		t.Errorf("unwrapped as %+v, %+v, %v", gotReads, gotReply, ok)
	}
	for length := range len(released) {
		if _, _, ok := UnwrapReads([]byte(released[:length])); ok {
			t.Errorf("the first %d bytes were accepted", length)
		}
	}
}
