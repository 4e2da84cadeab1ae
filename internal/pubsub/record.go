package pubsub

import (
	"encoding/binary"

	"shoal/internal/types"
	"shoal/ring"
)

// Message is a published message. Kind is Channel or Shard.
type Message struct {
	Kind    Kind
	Channel []byte
	Body    []byte
}

// A stream record consists of its length, one of these type bytes, and the payload described next to the type.
const (
	recordSubscription = iota // kind, count, name: the number of the sender's clients subscribed to the name
	recordReset               // no payload: discard the sender's earlier subscriptions
	recordSendAll             // no payload: too many subscriptions to announce, so send every message
	recordMessage             // kind, length of the channel, channel, body
	recordEvents              // a Setting: 8 bytes At, 8 bytes By, 2 bytes Events
	recordDirect              // the body of a Direct
)

// Setting is the cluster-wide value of notify-keyspace-events. The newest one wins.
type Setting struct {
	Events types.Events
	At     int64 // when it was set, in Unix milliseconds by the clock of node By
	By     ring.NodeID
}

func (s Setting) newer(than Setting) bool {
	return s.At > than.At || s.At == than.At && s.By > than.By
}

func (s Setting) record() []byte {
	return record(recordEvents, 18, func(b []byte) []byte {
		b = binary.BigEndian.AppendUint64(b, uint64(s.At))
		b = binary.BigEndian.AppendUint64(b, uint64(s.By))
		return binary.BigEndian.AppendUint16(b, uint16(s.Events))
	})
}

func readSetting(b []byte) (s Setting, ok bool) {
	if len(b) != 18 {
		return s, false
	}
	s.At, s.By = int64(binary.BigEndian.Uint64(b)), ring.NodeID(binary.BigEndian.Uint64(b[8:]))
	s.Events = types.Events(binary.BigEndian.Uint16(b[16:]))
	return s, s.At >= 0
}

func record(recordType byte, size int, fill func(b []byte) []byte) []byte {
	b := binary.AppendUvarint(make([]byte, 0, size+16), uint64(size+1))
	at := len(b)
	b = fill(append(b, recordType))
	if len(b)-at != size+1 {
		panic("pubsub: a record's length does not match its header")
	}
	return b
}

func subscriptionRecord(k Kind, name string, subscribers int) []byte {
	var n [binary.MaxVarintLen64]byte
	count := binary.PutUvarint(n[:], uint64(subscribers))
	return record(recordSubscription, 1+count+len(name), func(b []byte) []byte {
		return append(append(append(b, byte(k)), n[:count]...), name...)
	})
}

func (m *Message) record() []byte {
	var n [binary.MaxVarintLen64]byte
	count := binary.PutUvarint(n[:], uint64(len(m.Channel)))
	return record(recordMessage, 1+count+len(m.Channel)+len(m.Body), func(b []byte) []byte {
		b = append(append(append(b, byte(m.Kind)), n[:count]...), m.Channel...)
		return append(b, m.Body...)
	})
}

// readNumber reads a kind and a number, and returns the remaining bytes.
func readNumber(b []byte) (k Kind, n int, rest []byte, ok bool) {
	if len(b) < 2 || Kind(b[0]) >= Kinds {
		return 0, 0, nil, false
	}
	x, size := binary.Uvarint(b[1:])
	if size <= 0 || x > 1<<31 {
		return 0, 0, nil, false
	}
	return Kind(b[0]), int(x), b[1+size:], true
}

func readMessage(b []byte) (m Message, ok bool) {
	k, n, rest, ok := readNumber(b)
	if !ok || n > len(rest) || k == Pattern {
		return m, false
	}
	return Message{Kind: k, Channel: rest[:n:n], Body: rest[n:]}, true
}

// ScriptMessage returns the message that a script has published, if the event is one.
func ScriptMessage(e types.KeyEvent) (m Message, ok bool) {
	switch e.Class {
	case types.Published:
		return Message{Kind: Channel, Channel: []byte(e.Name), Body: e.Key}, true
	case types.PublishedToShard:
		return Message{Kind: Shard, Channel: []byte(e.Name), Body: e.Key}, true
	}
	return m, false
}
