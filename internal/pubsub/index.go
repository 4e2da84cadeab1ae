package pubsub

import (
	"slices"

	"shoal/internal/types"
)

// Kind is the type of a subscription. Its values are part of the peer protocol.
type Kind uint8

// The kinds of subscription.
const (
	Channel Kind = iota
	Pattern      // a pattern of channel names
	Shard        // a sharded channel: SSUBSCRIBE
	Kinds
)

// Index maps channels and patterns to their subscribers. S identifies a subscriber.
type Index[S comparable] struct {
	topics   [Kinds]map[string]*topic[S]
	patterns []*topic[S] // the topics of kind Pattern, unordered
}

// topic is a channel or pattern that has subscribers.
type topic[S comparable] struct {
	name string
	at   int // index in Index.patterns
	who  []Listener[S]
}

// Listener is a subscriber with N subscriptions to a topic. For a node, N is the number of its subscribed clients.
type Listener[S comparable] struct {
	Who S
	N   int
}

// Add changes a subscriber's subscription count by a positive or negative amount, and returns the new count.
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
	t.who[i].N += by
	if t.who[i].N > 0 {
		return t.who[i].N
	}
	last := len(t.who) - 1
	t.who[i], t.who[last] = t.who[last], Listener[S]{}
	t.who = t.who[:last]
	if last > 0 {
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

// Exactly returns the subscribers of exactly this name. The slice is valid until the next Add.
func (x *Index[S]) Exactly(k Kind, name []byte) []Listener[S] {
	if t := x.topics[k][string(name)]; t != nil {
		return t.who
	}
	return nil
}

// Matching calls fn with each pattern that matches the channel, and with that pattern's subscribers.
func (x *Index[S]) Matching(channel []byte, fn func(pattern string, who []Listener[S])) {
	for _, t := range x.patterns {
		if types.Match([]byte(t.name), channel) {
			fn(t.name, t.who)
		}
	}
}

// Count returns the number of names of a kind that have subscribers.
func (x *Index[S]) Count(k Kind) int { return len(x.topics[k]) }

// Names returns the subscribed names that match a pattern, sorted. A nil pattern matches all names.
func (x *Index[S]) Names(k Kind, pattern []byte) (names []string) {
	for name := range x.topics[k] { // order-free: sorted below
		if pattern == nil || types.Match(pattern, []byte(name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Of calls fn with each subscription of a subscriber and its count, in sorted order.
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

// Drop removes all subscriptions of a subscriber.
func (x *Index[S]) Drop(who S) {
	type subscription struct {
		kind Kind
		name string
		n    int
	}
	var all []subscription
	x.Of(who, func(k Kind, name string, n int) { all = append(all, subscription{k, name, n}) })
	for _, h := range all {
		x.Add(h.kind, h.name, who, -h.n)
	}
}
