package acl

import (
	"slices"
	"strings"
)

// Flags are those that Redis shows of a user.
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.On {
		flags[0] = "on"
	}
	if u.NoPass {
		flags = append(flags, "nopass")
	}
	if u.payload != "" {
		flags = append(flags, u.payload)
	}
	return flags
}

// Rules are those of a selector as ACL GETUSER shows them.
type Rules struct{ Commands, Keys, Channels string }

// Selectors are all rules, the user's own first.
func (u *User) Selectors(c *Catalog) (list []Rules) {
	for _, s := range u.selectors {
		r := Rules{Commands: s.commandRules(c), Keys: "~*", Channels: "&*"}
		if !s.allKeys {
			r.Keys = s.keyRules()
		}
		if !s.allChannels {
			r.Channels = s.channelRules()
		}
		list = append(list, r)
	}
	return list
}

// Text is all rules in one line, as ACL LIST shows them. Parse reads it.
func (u *User) Text(c *Catalog) string {
	words := u.Flags()
	for _, p := range u.Passwords {
		words = append(words, "#"+p)
	}
	for i, r := range u.Selectors(c) {
		var rules []string
		if r.Keys != "" {
			rules = append(rules, r.Keys)
		}
		if r.Channels != "&*" {
			rules = append(rules, "resetchannels")
		}
		if r.Channels != "" {
			rules = append(rules, r.Channels)
		}
		if text := strings.Join(append(rules, r.Commands), " "); i > 0 {
			words = append(words, "("+text+")")
		} else {
			words = append(words, text)
		}
	}
	return strings.Join(words, " ")
}

func (s *selector) keyRules() string {
	var words []string
	for _, p := range s.keys {
		words = append(words, p.String())
	}
	return strings.Join(words, " ")
}

func (s *selector) channelRules() string {
	var words []string
	for _, p := range s.channels {
		words = append(words, "&"+p)
	}
	return strings.Join(words, " ")
}

// commandRules finds rules that lead to the same commands. It goes Redis's way: from +@all or -@all on it takes the
// category that fits best, as long as one has more right than wrong, and then names single commands. Each rule is
// applied to a selector as it is found.
func (s *selector) commandRules(c *Catalog) string {
	made, left, sign, back := &selector{commands: c.none()}, s.clone(), "+", "-"
	rules := []string{"-@all"}
	if s.later {
		rules[0], sign, back = "+@all", "-", "+"
	}
	_ = made.set(c, rules[0])
	for applied := uint64(0); ; {
		best := left.best(c, applied, s.later)
		if best < 0 {
			break
		}
		applied |= 1 << best
		_ = made.set(c, sign+"@"+c.categories[best])
		_ = left.set(c, back+"@"+c.categories[best])
		rules = append(rules, sign+"@"+c.categories[best])
	}
	for n := range c.list {
		allowed := s.commands.has(n)
		if allowed != made.commands.has(n) {
			rules = append(rules, map[bool]string{true: "+", false: "-"}[allowed]+c.list[n].name)
			made.put(c, n, allowed)
		}
		if !allowed {
			for _, first := range s.first[n] {
				rules = append(rules, "+"+c.list[n].name+"|"+first)
			}
		}
	}
	return strings.Join(rules, " ")
}

// best is the category that has the fewest commands wrong and the most right, of those that have more right; -1: none
// has.
func (s *selector) best(c *Catalog, applied uint64, taken bool) (best int) {
	best, fewest, most := -1, len(c.list)+1, 0
	for i := range c.categories {
		if applied&(1<<i) != 0 {
			continue
		}
		wrong, right := 0, 0
		for n := range c.list {
			switch {
			case c.list[n].categories&(1<<i) == 0:
			case s.commands.has(n) == taken:
				wrong++
			default:
				right++
			}
		}
		if right > wrong && (wrong < fewest || wrong == fewest && right > most) {
			best, fewest, most = i, wrong, right
		}
	}
	return best
}

// Channels are the patterns of all selectors. all: there is no need for any.
func (u *User) Channels() (patterns []string, all bool) {
	for _, s := range u.selectors {
		patterns, all = append(patterns, s.channels...), all || s.allChannels
	}
	slices.Sort(patterns)
	return slices.Compact(patterns), all
}
