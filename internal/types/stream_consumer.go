package types

import "encoding/binary"

// consumer is a member of a consumer group. Its element holds seen as a varint, followed by active unless the two are
// equal. Earlier releases read and write only the first.
type consumer struct {
	name   []byte
	seen   int64 // unix ms of its last attempt to read or claim entries
	active int64 // unix ms at which it last got a pending entry, or neverActive
}

const neverActive = -1

// pollResolution is how stale a consumer's seen time may be, in ms, after attempts that got nothing. Recording each of
// them would make a replicated write of every turn of a polling loop.
const pollResolution = 50

func decodeConsumer(name, value []byte) consumer {
	seen, n := binary.Varint(value)
	x := consumer{name, seen, seen}
	if n > 0 && n < len(value) {
		x.active, _ = binary.Varint(value[n:])
	}
	return x
}

func (x consumer) encode() []byte {
	b := binary.AppendVarint(nil, x.seen)
	if x.active != x.seen {
		b = binary.AppendVarint(b, x.active)
	}
	return b
}

// inactive returns the ms since the consumer was last active, or neverActive.
func (x consumer) inactive(now int64) int64 {
	if x.active == neverActive {
		return neverActive
	}
	return max(0, now-x.active)
}

// consumer returns the consumer with a name; ok is false if there is none.
func (g *group) consumer(name []byte) (_ consumer, ok bool) {
	value, ok := g.s.get(g.element(groupConsumer, name))
	if !ok {
		return consumer{name: name, active: neverActive}, false
	}
	return decodeConsumer(name, value), true
}

// consumers returns the group's consumers, sorted by name.
func (g *group) consumers() (list []consumer) {
	for name, value := range g.part(groupConsumer, nil, nil) {
		list = append(list, decodeConsumer(name[len(g.prefix)+1:], value))
	}
	return list
}

// putConsumer writes a consumer and reports whether it is new.
func (g *group) putConsumer(x consumer) bool {
	return g.s.put(g.element(groupConsumer, x.name), x.encode())
}

// touch records that a consumer was seen now, and perhaps active. It creates the consumer if necessary.
func (g *group) touch(name []byte, active bool) {
	x := consumer{name, g.s.call.Wall(), g.s.call.Wall()}
	if !active {
		old, _ := g.consumer(name)
		x.active = old.active
	}
	if g.putConsumer(x) {
		g.s.call.event(StreamEvents, "xgroup-createconsumer")
	}
}

// polled records an attempt that got no entries, and reports whether it wrote. The caller must then close the stream.
func (g *group) polled(name []byte) bool {
	if x, ok := g.consumer(name); ok && g.s.call.Wall()-x.seen < pollResolution {
		return false
	}
	g.touch(name, false)
	g.keep()
	return true
}
