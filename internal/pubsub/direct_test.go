package pubsub

import (
	"reflect"
	"testing"
)

func wantDirect(t *testing.T, r *Relay, want ...Direct) {
	t.Helper()
	if got := r.ArrivedDirect(); !reflect.DeepEqual(got, want) {
		t.Fatalf("arrived: %+v, want %+v", got, want)
	}
}

func TestDirectMessagesAreNeverLostUnnoticed(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.settle()
	for _, r := range w.nodes {
		r.ArrivedDirect()
	}
	from, to := w.nodes[0], w.nodes[1]
	from.SendDirect(2, []byte("rerouted"))
	w.endTick(0)
	w.cut(0, 1)
	w.settle()
	wantDirect(t, to, Direct{Peer: 1, Body: []byte("rerouted")})
	wantDirect(t, w.nodes[2])

	w.cut(0, 2)
	w.settle()
	wantDirect(t, to, Direct{Peer: 1, Gap: true})
	from.SendDirect(2, []byte("lost"))
	w.connect(0, 1)
	w.settle()
	wantDirect(t, to, Direct{Peer: 1, Gap: true})

	half := make([]byte, maxQueuedBytes/2)
	if first, second := from.SendDirect(2, half), from.SendDirect(2, half); !first || second {
		t.Errorf("two halves of the limit are accepted: %v and %v", first, second)
	}
}

func TestADirectRecordKeepsItsEncoding(t *testing.T) {
	r := newWorld(t, 1, 2).nodes[0]
	r.SendDirect(2, []byte("hi"))
	if got := r.peers[0].out[messages].pieces; len(got) != 1 || string(got[0]) != "\x03\x05hi" {
		t.Errorf("the record is %q", got)
	}
}
