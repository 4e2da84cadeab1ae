package acl

import (
	"slices"
	"strings"

	"shoal/internal/types"
)

// Denial says why a call is not allowed. If selectors give different reasons, the largest is reported.
type Denial int

// The reasons, in Redis's order.
const (
	Allowed Denial = iota
	NoCommand
	NoKey
	NoChannel
)

// Call is a command invocation to be checked.
type Call struct {
	Command  int  // the command's number in the Catalog
	Open     bool // every user may run it, as with AUTH
	Args     [][]byte
	Keys     []Use
	Channels []Channel
}

// Use is a key that a call accesses.
type Use struct {
	Key    []byte
	Access Access
}

// Channel is a channel or pattern that a call publishes or subscribes to.
type Channel struct {
	Name    []byte
	Pattern bool
}

// Check tests a call against all of the user's selectors. object is the key or channel that was denied.
func (u *User) Check(call *Call) (why Denial, object []byte) {
	why, last := NoCommand, -1
	for _, s := range u.selectors {
		no, at := s.check(call)
		if no == Allowed {
			return Allowed, nil
		}
		if no > why || no == why && at > last {
			why, last = no, at
		}
	}
	switch why {
	case NoKey:
		object = call.Keys[last].Key
	case NoChannel:
		object = call.Channels[last].Name
	}
	return why, object
}

// ReadsAll reports whether the call is allowed by a selector that also grants read access to all keys.
func (u *User) ReadsAll(call *Call) bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool {
		no, _ := s.check(call)
		return no == Allowed &&
			(s.allKeys || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
				return p.pattern == "*" && p.access&Read != 0
			}))
	})
}

// Reads reports whether any selector grants read access to a key.
func (u *User) Reads(key []byte) bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool { return s.hasKey(Use{key, Read}) })
}

func (s *selector) check(call *Call) (why Denial, at int) {
	if !s.all && !call.Open && !s.commands.has(call.Command) && !s.allowsFirstArg(call) {
		return NoCommand, -1
	}
	for i, k := range call.Keys {
		if !s.hasKey(k) {
			return NoKey, i
		}
	}
	for i, ch := range call.Channels {
		if !s.allChannels && !hasChannel(s.channels, ch) {
			return NoChannel, i
		}
	}
	return Allowed, 0
}

// allowsFirstArg reports whether a +command|argument rule allows the call.
func (s *selector) allowsFirstArg(call *Call) bool {
	return len(call.Args) > 1 && slices.ContainsFunc(s.first[call.Command], func(x string) bool {
		return strings.EqualFold(x, string(call.Args[1]))
	})
}

func (s *selector) hasKey(k Use) bool {
	return s.allKeys || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return p.access&k.Access == k.Access && types.Match([]byte(p.pattern), k.Key)
	})
}

// hasChannel reports whether patterns allow ch. A subscription pattern must equal one of them literally.
func hasChannel(patterns []string, ch Channel) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return ch.Pattern && p == string(ch.Name) || !ch.Pattern && types.Match([]byte(p), ch.Name)
	})
}

// MaySubscribe reports whether the user may subscribe to a channel.
func (u *User) MaySubscribe(ch Channel) bool {
	patterns, all := u.Channels()
	return all || hasChannel(patterns, ch)
}
