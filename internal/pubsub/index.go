package pubsub

import (
	"slices"

	"shoal/internal/types"
)

// Kind says what a name is that somebody listens to. Values are part of the peer protocol.
type Kind uint8

// The kinds.
const (
	Channel Kind = iota
	Pattern      // of channels
	Shard        // a sharded channel: SSUBSCRIBE
	Kinds
)

// Index says who listens to what. S is whoever listens.
type Index[S comparable] struct {
	topics   [Kinds]map[string]*topic[S]
	patterns []*topic[S] // those of kind Pattern, in no order
}

// topic is a name that somebody listens to.
type topic[S comparable] struct {
	name string
	at   int // among the patterns
	who  []Listener[S]
}

// Listener is one that listens, N times over: a node counts for so many clients.
type Listener[S comparable] struct {
	Who S
	N   int
}

// Add lets one listen by times more, or less, and returns how often that is now.
func (x *Index[S]) Add(k Kind, name string, who S, by int) int {
	t := x.topics[k][name]
	if t == nil {
		if by <= 0 {
			return 0
		}
		t = &topic[S]{name: name, at: len(x.patterns)}
		if x.topics[k] == nil {
			x.topics[k] = map[string]*topic[S]{}
		}
		x.topics[k][name] = t
		if k == Pattern {
			x.patterns = append(x.patterns, t)
		}
	}
	i := slices.IndexFunc(t.who, func(l Listener[S]) bool { return l.Who == who })
	if i < 0 {
		i = len(t.who)
		t.who = append(t.who, Listener[S]{Who: who})
	}
	if t.who[i].N += by; t.who[i].N > 0 {
		return t.who[i].N
	}
	last := len(t.who) - 1
	t.who[i], t.who[last] = t.who[last], Listener[S]{}
	if t.who = t.who[:last]; last > 0 {
		return 0
	}
	delete(x.topics[k], name)
	if k == Pattern {
		last := len(x.patterns) - 1
		x.patterns[t.at], x.patterns[last] = x.patterns[last], nil
		if t.at < last {
			x.patterns[t.at].at = t.at
		}
		x.patterns = x.patterns[:last]
	}
	return 0
}

// Exactly is who listens to the name itself. The slice is valid until the next Add.
func (x *Index[S]) Exactly(k Kind, name []byte) []Listener[S] {
	if t := x.topics[k][string(name)]; t != nil {
		return t.who
	}
	return nil
}

// Matching calls fn with each pattern that the channel fits, and who listens to it.
func (x *Index[S]) Matching(channel []byte, fn func(pattern string, who []Listener[S])) {
	for _, t := range x.patterns {
		if types.Match([]byte(t.name), channel) {
			fn(t.name, t.who)
		}
	}
}

// Count is how many names of a kind anybody listens to.
func (x *Index[S]) Count(k Kind) int { return len(x.topics[k]) }

// Names are those that fit a pattern, in order; nil: all.
func (x *Index[S]) Names(k Kind, pattern []byte) (names []string) {
	for name := range x.topics[k] { // order-free: sorted below
		if pattern == nil || types.Match(pattern, []byte(name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Of lists what one listens to, in order, and how often.
func (x *Index[S]) Of(who S, fn func(k Kind, name string, n int)) {
	for k := range Kinds {
		for _, name := range x.Names(k, nil) {
			for _, l := range x.topics[k][name].who {
				if l.Who == who {
					fn(k, name, l.N)
				}
			}
		}
	}
}

// Drop lets one listen to nothing any more.
func (x *Index[S]) Drop(who S) {
	type heard struct {
		kind Kind
		name string
		n    int
	}
	var all []heard
	x.Of(who, func(k Kind, name string, n int) { all = append(all, heard{k, name, n}) })
	for _, h := range all {
		x.Add(h.kind, h.name, who, -h.n)
	}
}
