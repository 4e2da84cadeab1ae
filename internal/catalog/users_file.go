package catalog

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"shoal/internal/acl"
)

// ACLFile is where ACL SAVE writes all users, and ACL LOAD reads them.
type ACLFile interface {
	Name() string // for errors
	Read() (text string, err error)
	Write(text string) error
}

// LoadFile replaces all users by those of the ACL file, which the node must have.
func (u *Users) LoadFile(enforce Enforcer) error {
	declared, err := u.readFile()
	if err != nil {
		return err
	}
	return u.changeEverywhere(enforce, func() (change, error) { return u.replaceAll(declared), nil })
}

// SaveFile writes all users to the ACL file, which the node must have.
func (u *Users) SaveFile() error {
	var text strings.Builder
	lines := u.Lines(false)
	for _, line := range lines {
		text.WriteString("user " + line + "\n")
	}
	if err := u.file.Write(text.String()); err != nil {
		return err
	}
	return u.NoteWritten(lines)
}

// readFile parses the file, which has a line for each user. The error lists all mistakes, with Redis's texts.
func (u *Users) readFile() (declarations, error) {
	text, err := u.file.Read()
	if err != nil {
		return nil, err
	}
	ch, wrong, catalog := declarations{}, "", u.rules()
	for i, line := range strings.Split(text, "\n") {
		place, words := fmt.Sprint(u.file.Name(), ":", i+1), acl.Words(line)
		switch {
		case len(words) == 0:
			continue
		case words[0] != "user" || len(words) == 1:
			wrong += place + " should start with user keyword followed by the username. "
			continue
		case ch[words[1]].user != nil:
			wrong += fmt.Sprintf("WARNING: Duplicate user '%s' found on line %d. ", words[1], i+1)
			continue
		}
		now, text := userOf(catalog, words[2:], place)
		ch[words[1]], wrong = newDeclaration(now, words[2:]), wrong+text
	}
	if wrong != "" {
		return nil, errors.New(wrong +
			"WARNING: ACL errors detected, no change to the previously active ACL rules was performed")
	}
	return ch, nil
}

// parseLines parses the arguments of user directives, such as "alice on >secret ~cart:* +@read". Its errors quote
// nothing that may be a password.
func (u *Users) parseLines(lines [][]string) (declarations, error) {
	declared, catalog := declarations{}, u.rules()
	for i, line := range lines {
		if len(line) == 0 || line[0] == "" || !validName(line[0]) {
			return nil, fmt.Errorf("Error in user declaration number %d: %w", i+1, errUserName)
		}
		name, rules := line[0], line[1:]
		shown := name
		if strings.ContainsAny(name[:1], "><#!") { // the name was left out
			shown = redactedText
		}
		if declared[name].user != nil {
			return nil, fmt.Errorf("Error in user declaration '%s': Duplicate user found. A user can only be defined "+
				"once in config files", shown)
		}
		user, err := acl.New(catalog).With(catalog, rules)
		if bad := (*acl.RuleError)(nil); errors.As(err, &bad) {
			joined, _ := acl.Joined(rules)
			return nil, fmt.Errorf("Error in user declaration '%s': %w (rule %d of user '%s')",
				quotableRule(bad.Rule), bad.Cause, slices.Index(joined, bad.Rule)+1, shown)
		} else if err != nil {
			return nil, fmt.Errorf("Error in user declaration '%s': Unmatched parenthesis in acl selector", shown)
		}
		declared[name] = newDeclaration(user, rules)
	}
	return declared, nil
}

// userOf parses the rules of one line. wrong describes their mistakes.
func userOf(c *acl.Catalog, rules []string, place string) (u *acl.User, wrong string) {
	u = acl.New(c)
	rules, open := acl.Joined(rules)
	if open != "" {
		wrong = place + ": Unmatched parenthesis in selector definition."
	}
	syntax := false // report only the first syntax error, because it may cause the next
	for _, rule := range rules {
		next, err := u.With(c, []string{rule})
		bad := (*acl.RuleError)(nil)
		switch {
		case err == nil:
			u = next
		case errors.Is(err, acl.ErrUnknown):
			wrong += fmt.Sprintf("%s: Error in applying operation '%s': %v. ",
				place, quotableRule(rule), acl.ErrUnknown)
		case !syntax && errors.As(err, &bad):
			wrong, syntax = wrong+place+": "+bad.Cause.Error()+". ", true
		}
	}
	return u, wrong
}

// redactedText replaces what may be a password in an error.
const redactedText = "(redacted)"

var commandRule = regexp.MustCompile(`^[+-]@?([a-z_.|-]+|[A-Z_.|-]+)$`)

// quotableRule returns an invalid ACL rule as an error message may quote it. Anything but a command rule may be a
// mistyped password.
func quotableRule(rule string) string {
	if commandRule.MatchString(rule) {
		return rule
	}
	return redactedText
}
