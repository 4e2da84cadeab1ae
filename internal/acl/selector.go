package acl

import (
	"maps"
	"slices"
	"strings"
)

// Access is what a command does to a key.
type Access uint8

// A command may both read and write a key.
const (
	Read Access = 1 << iota
	Write
)

// selector is a group of command, key and channel rules that apply together. A user may run a call if any one of the
// user's selectors allows it.
type selector struct {
	commands       set
	all            bool             // +@all, with nothing removed since
	futureCommands bool             // the rules began with +@all, which also allows commands of later versions
	first          map[int][]string // commands that are allowed only with these first arguments
	given          []string         // the command rules since +@all or -@all that no later one has overridden

	keys    []keyPattern
	allKeys bool

	channels    []string
	allChannels bool
}

type keyPattern struct {
	pattern string
	access  Access
}

func (p keyPattern) String() string {
	return map[Access]string{Read | Write: "~", Read: "%R~", Write: "%W~"}[p.access] + p.pattern
}

func (c *Catalog) selector() *selector { return &selector{commands: c.none(), allChannels: c.open} }

func (s *selector) clone() *selector {
	x := *s
	x.commands, x.keys, x.channels, x.first = slices.Clone(s.commands), slices.Clone(s.keys), slices.Clone(s.channels),
		maps.Clone(s.first)
	x.given = slices.Clone(s.given)
	return &x
}

// set applies one rule, like Redis's ACLSetSelector.
func (s *selector) set(c *Catalog, rule string) error {
	switch strings.ToLower(rule) {
	case "allkeys", "~*":
		s.keys, s.allKeys = nil, true
		return nil
	case "resetkeys":
		s.keys, s.allKeys = nil, false
		return nil
	case "allchannels", "&*":
		s.channels, s.allChannels = nil, true
		return nil
	case "resetchannels":
		s.channels, s.allChannels = nil, false
		return nil
	case "allcommands", "+@all":
		s.commands, s.all, s.futureCommands, s.first, s.given = c.all(), true, true, nil, nil
		return nil
	case "nocommands", "-@all":
		s.commands, s.all, s.futureCommands, s.first, s.given = c.none(), false, false, nil, nil
		return nil
	}
	switch {
	case rule[0] == '~' || rule[0] == '%':
		return s.addKeys(rule)
	case rule[0] == '&':
		return s.addChannels(rule[1:])
	case rule[0] != '+' && rule[0] != '-':
		return errSyntax
	}
	var err error
	if category, ok := strings.CutPrefix(rule[1:], "@"); ok {
		err = s.setCategory(c, category, rule[0] == '+')
	} else {
		err = s.setCommand(c, rule[1:], rule[0] == '+')
	}
	if err == nil {
		s.remember(strings.ToLower(rule))
	}
	return err
}

// remember appends a command rule, and drops the earlier ones for the same command, its subcommands or the category.
func (s *selector) remember(rule string) {
	s.given = append(slices.DeleteFunc(s.given, func(old string) bool {
		return old[1:] == rule[1:] || strings.HasPrefix(old[1:], rule[1:]+"|")
	}), rule)
}

func (s *selector) addKeys(rule string) error {
	if s.allKeys {
		return errAllKeys
	}
	p := keyPattern{rule[1:], Read | Write}
	if rule[0] == '%' {
		letters, pattern, _ := strings.Cut(rule[1:], "~")
		p = keyPattern{pattern: pattern}
		for _, letter := range strings.ToUpper(letters) {
			access := map[rune]Access{'R': Read, 'W': Write}[letter]
			if access == 0 || p.access&access != 0 {
				return errSyntax
			}
			p.access |= access
		}
		if p.access == 0 {
			return errSyntax
		}
	}
	if !isOneWord(p.pattern) {
		return errSyntax
	}
	if i := slices.IndexFunc(s.keys, func(x keyPattern) bool { return x.pattern == p.pattern }); i >= 0 {
		s.keys[i].access |= p.access
		return nil
	}
	s.keys = append(s.keys, p)
	return nil
}

func (s *selector) addChannels(pattern string) error {
	switch {
	case s.allChannels:
		return errAllChannels
	case !isOneWord(pattern):
		return errSyntax
	case !slices.Contains(s.channels, pattern):
		s.channels = append(s.channels, pattern)
	}
	return nil
}

func (s *selector) setCategory(c *Catalog, name string, allowed bool) error {
	bit := c.category(name)
	if bit == 0 {
		return ErrUnknown
	}
	for n := range c.list {
		if c.list[n].categories&bit != 0 {
			s.put(c, n, allowed)
		}
	}
	return nil
}

func (s *selector) setCommand(c *Catalog, name string, allowed bool) error {
	if n := c.Number(name); n >= 0 {
		s.put(c, n, allowed)
		return nil
	}
	i := strings.LastIndexByte(name, '|')
	if i < 0 || !allowed {
		return ErrUnknown
	}
	n, first := c.Number(name[:i]), name[i+1:]
	switch {
	case n < 0 || len(c.list[n].sub) > 0 && first != "":
		return ErrUnknown
	case c.list[n].parent >= 0:
		return errSubcommand
	case first == "" || !isOneWord(first):
		return errSyntax
	case !slices.ContainsFunc(s.first[n], func(x string) bool { return strings.EqualFold(x, first) }):
		if s.first == nil {
			s.first = map[int][]string{}
		}
		s.first[n] = append(slices.Clone(s.first[n]), first)
	}
	return nil
}

// put allows or forbids a command with its subcommands.
func (s *selector) put(c *Catalog, n int, allowed bool) {
	s.commands.put(n, allowed)
	delete(s.first, n)
	for _, sub := range c.list[n].sub {
		s.commands.put(sub, allowed)
	}
	s.all = s.all && allowed
}

// spaces separate rules. Other Unicode spaces are ordinary characters of a pattern.
const spaces = " \t\n\v\f\r"

// Words splits a line of rules.
func Words(line string) []string {
	return strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(spaces, r) })
}

// isOneWord reports whether a name or pattern is free of white space and zero bytes, so that rules fit on one line.
func isOneWord(s string) bool { return !strings.ContainsAny(s, spaces+"\x00") }
