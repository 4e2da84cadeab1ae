package acl

import (
	"slices"
	"strings"

	"shoal/internal/types"
)

// Denial says why something is not allowed. The larger one is told when selectors differ.
type Denial int

// The reasons, in Redis's order.
const (
	Allowed Denial = iota
	NoCommand
	NoKey
	NoChannel
)

// Call is a command that somebody wants to run.
type Call struct {
	Command  int  // its number
	Open     bool // everybody may call it: AUTH and the like
	Args     [][]byte
	Keys     []Use
	Channels []Channel
}

// Use is a key that a call is on.
type Use struct {
	Key    []byte
	Access Access
}

// Channel is one that a call publishes to or listens to.
type Channel struct {
	Name    []byte
	Pattern bool
}

// Check asks all selectors. object is the key or channel that is not allowed.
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

// ReadsAll reports whether the call is allowed by rules that let all keys be read, too.
func (u *User) ReadsAll(call *Call) bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool {
		no, _ := s.check(call)
		return no == Allowed &&
			(s.allKeys || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
				return p.pattern == "*" && p.access&Read != 0
			}))
	})
}

func (s *selector) check(call *Call) (why Denial, at int) {
	if !s.all && !call.Open && !s.commands.has(call.Command) && !s.begins(call) {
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

// begins reports whether the call's first argument is one with which the command is allowed.
func (s *selector) begins(call *Call) bool {
	return len(call.Args) > 1 && slices.ContainsFunc(s.first[call.Command], func(x string) bool {
		return strings.EqualFold(x, string(call.Args[1]))
	})
}

func (s *selector) hasKey(k Use) bool {
	return s.allKeys || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return p.access&k.Access == k.Access && types.Match([]byte(p.pattern), k.Key)
	})
}

// hasChannel compares a pattern that somebody listens to with patterns as it is written.
func hasChannel(patterns []string, ch Channel) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return ch.Pattern && p == string(ch.Name) || !ch.Pattern && types.Match([]byte(p), ch.Name)
	})
}

// Hears reports whether the user may listen to a channel.
func (u *User) Hears(ch Channel) bool {
	patterns, all := u.Channels()
	return all || hasChannel(patterns, ch)
}
