package acl

import (
	"slices"
	"strings"
)

// Flags returns the user's flags as Redis shows them.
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

// Rules holds a selector's rules as ACL GETUSER shows them.
type Rules struct{ Commands, Keys, Channels string }

// Selectors returns the rules of every selector, starting with the root selector.
func (u *User) Selectors() (list []Rules) {
	for _, s := range u.selectors {
		r := Rules{Commands: s.commandRules(), Keys: "~*", Channels: "&*"}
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

// Text returns all rules on one line, as ACL LIST shows them. Parse reads this format.
func (u *User) Text() string {
	words := u.Flags()
	for _, p := range u.Passwords {
		words = append(words, "#"+p)
	}
	for i, r := range u.Selectors() {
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
		if p == (keyPattern{"*", Read | Write}) { // it is shown as ~*, after which no pattern may follow
			return p.String()
		}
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

// commandRules returns the command rules as they were given, so that they mean the same when commands are added.
func (s *selector) commandRules() string {
	if s.futureCommands {
		return strings.Join(append([]string{"+@all"}, s.given...), " ")
	}
	return strings.Join(append([]string{"-@all"}, s.given...), " ")
}

// Normalized returns a copy of the user whose command rules depend only on the commands that it may run. They produce
// the same commands with the categories of c, whichever categories the original rules were read with.
func (u *User) Normalized(c *Catalog) *User {
	x := u.clone()
	for _, s := range x.selectors {
		s.given = s.shortestRules(c)
	}
	return x
}

// shortestRules returns rules that produce the selector's set of commands from +@all or -@all. Like Redis 7.0, it adds
// the best-fitting category while one has more matches than mismatches, and then lists individual commands. Each rule
// is applied to a scratch selector as it is chosen.
func (s *selector) shortestRules(c *Catalog) (rules []string) {
	built, remaining, sign, inverse := &selector{commands: c.none()}, s.clone(), "+", "-"
	if s.futureCommands {
		built.commands, sign, inverse = c.all(), "-", "+"
	}
	for applied := uint64(0); ; {
		best := remaining.best(c, applied, s.futureCommands)
		if best < 0 {
			break
		}
		applied |= 1 << best
		_ = built.set(c, sign+"@"+c.categories[best])
		_ = remaining.set(c, inverse+"@"+c.categories[best])
		rules = append(rules, sign+"@"+c.categories[best])
	}
	for n := range c.list {
		allowed := s.commands.has(n)
		if allowed != built.commands.has(n) {
			rules = append(rules, map[bool]string{true: "+", false: "-"}[allowed]+c.list[n].name)
			built.put(c, n, allowed)
		}
		if !allowed {
			for _, first := range s.first[n] {
				rules = append(rules, "+"+c.list[n].name+"|"+first)
			}
		}
	}
	return rules
}

// best returns the category with the fewest mismatched commands and, on a tie, the most matching ones. Only categories
// with more matches than mismatches qualify. It returns -1 if there is none.
func (s *selector) best(c *Catalog, applied uint64, removing bool) (best int) {
	best, fewest, most := -1, len(c.list)+1, 0
	for i := range c.categories {
		if applied&(1<<i) != 0 {
			continue
		}
		mismatches, matches := 0, 0
		for n := range c.list {
			switch {
			case c.list[n].categories&(1<<i) == 0:
			case s.commands.has(n) == removing:
				mismatches++
			default:
				matches++
			}
		}
		if matches > mismatches && (mismatches < fewest || mismatches == fewest && matches > most) {
			best, fewest, most = i, mismatches, matches
		}
	}
	return best
}

// Channels returns the channel patterns of all selectors. all reports that every channel is allowed.
func (u *User) Channels() (patterns []string, all bool) {
	for _, s := range u.selectors {
		patterns, all = append(patterns, s.channels...), all || s.allChannels
	}
	slices.Sort(patterns)
	return slices.Compact(patterns), all
}
