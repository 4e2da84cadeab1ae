package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Reason is Redis's error text for an invalid rule.
type Reason string

func (r Reason) Error() string { return string(r) }

// The reasons why a rule can be invalid.
const (
	ErrUnknown Reason = "Unknown command or category name in ACL"
	errSyntax  Reason = "Syntax error"
	errAllKeys Reason = "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have " +
		"any effect. " +
		"Try 'resetkeys' to start with an empty list of patterns"
	errAllChannels Reason = "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does " +
		"not have any effect. " +
		"Try 'resetchannels' to start with an empty list of channels"
	errNoPassword Reason = "The password you are trying to remove from the user does not exist"
	errHash       Reason = "The password hash must be exactly 64 characters and contain only lowercase hexadecimal " +
		"characters"
	errSubcommand  Reason = "Allowing first-arg of a subcommand is not supported"
	errParenthesis Reason = "A rule in a selector cannot end with ')': in a pattern, write '[)]' instead"
)

// Default is the user of connections that have not authenticated as another user.
const Default = "default"

// User holds a user's credentials and permissions. It is immutable: see With.
type User struct {
	On, NoPass bool
	Passwords  []string // SHA-256 hashes in hexadecimal
	payload    string   // the sanitize-payload flag, which Redis shows and which has no effect here
	selectors  []*selector
	free       bool // the user is unrestricted
}

const sanitizePayload = "sanitize-payload"

// New returns a user as Redis creates one: disabled and without permissions.
func New(c *Catalog) *User {
	return &User{payload: sanitizePayload, selectors: []*selector{c.selector()}}
}

// Everything returns the initial default user, which is unrestricted. An empty password means no password.
func Everything(c *Catalog, password string) *User {
	u := &User{
		free: true, On: true, NoPass: password == "", payload: sanitizePayload,
		selectors: []*selector{{commands: c.all(), all: true, futureCommands: true, allKeys: true, allChannels: true}},
	}
	if password != "" {
		u.Passwords = []string{Hash(password)}
	}
	return u
}

// Free reports whether the user may do everything.
func (u *User) Free() bool { return u.free }

func (u *User) allowsEverything() bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool { return s.all && s.allKeys && s.allChannels })
}

// Accepts reports whether a client may log in as this user with a password.
func (u *User) Accepts(password []byte) bool { return u.AcceptsHash(Hash(string(password))) }

// AcceptsHash is Accepts for the Hash of a password. An empty hash stands for a client that sent none.
func (u *User) AcceptsHash(passwordHash string) bool {
	if !u.On || u.NoPass {
		return u.On
	}
	hash, right := []byte(passwordHash), 0
	for _, p := range u.Passwords {
		right |= subtle.ConstantTimeCompare(hash, []byte(p))
	}
	return right == 1
}

// Hash returns a password's hash in the form that rules use.
func Hash(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// RuleError reports a rule that cannot be applied, with Redis's error text.
type RuleError struct {
	Rule  string
	Cause error
}

func (e *RuleError) Error() string {
	return "Error in ACL SETUSER modifier '" + e.Rule + "': " + e.Cause.Error()
}

// Unwrap returns the cause.
func (e *RuleError) Unwrap() error { return e.Cause }

// With returns a copy of the user with the rules applied. Errors use Redis's text.
func (u *User) With(c *Catalog, rules []string) (*User, error) {
	rules, open := Joined(rules)
	if open != "" {
		return nil, Reason("Unmatched parenthesis in acl selector starting at '" + open + "'.")
	}
	x := u.clone()
	for _, rule := range rules {
		if endsEarly(rule) {
			return nil, &RuleError{rule, errParenthesis}
		}
		if err := x.set(c, rule); err != nil {
			return nil, &RuleError{rule, err}
		}
	}
	x.free = x.allowsEverything()
	return x, nil
}

// endsEarly reports whether a rule is a selector with a word that Parse would take for its end.
func endsEarly(rule string) bool {
	return strings.HasPrefix(rule, "(") && slices.ContainsFunc(Words(strings.TrimSuffix(rule, ")")),
		func(word string) bool { return strings.HasSuffix(word, ")") })
}

// Parse reads the rules that Text wrote, possibly in another release. It skips commands that are unknown here, and
// key patterns that follow ~*.
func Parse(c *Catalog, text string) (*User, error) {
	u := &User{selectors: []*selector{c.selector()}}
	rules, _ := Joined(Words(text))
	for _, rule := range rules {
		if err := u.set(c, rule); err != nil && !errors.Is(err, ErrUnknown) && !errors.Is(err, errAllKeys) {
			return nil, fmt.Errorf("%s: %w", rule, err)
		}
	}
	u.free = u.allowsEverything()
	return u, nil
}

func (u *User) clone() *User {
	x := *u
	x.Passwords, x.selectors = slices.Clone(u.Passwords), nil
	for _, s := range u.selectors {
		x.selectors = append(x.selectors, s.clone())
	}
	return &x
}

// Joined merges a selector that was split over several arguments into one rule. open is the first argument of an
// unterminated selector.
func Joined(rules []string) (out []string, open string) {
	partial := ""
	for _, rule := range rules {
		switch {
		case partial != "":
			partial += " " + rule
			if strings.HasSuffix(rule, ")") {
				out, partial, open = append(out, partial), "", ""
			}
		case strings.HasPrefix(rule, "(") && !strings.HasSuffix(rule, ")"):
			partial, open = rule, rule
		default:
			out = append(out, rule)
		}
	}
	return out, open
}

func (u *User) set(c *Catalog, rule string) error {
	if rule == "" {
		return nil
	}
	switch word := strings.ToLower(rule); word {
	case "on", "off":
		u.On = word == "on"
		return nil
	case sanitizePayload, "skip-sanitize-payload":
		u.payload = word
		return nil
	case "nopass", "resetpass":
		u.NoPass, u.Passwords = word == "nopass", nil
		return nil
	case "clearselectors":
		u.selectors = u.selectors[:1]
		return nil
	case "reset":
		*u = *New(c)
		return nil
	}
	switch {
	case strings.ContainsRune("><#!", rune(rule[0])):
		return u.setPassword(rule)
	case rule[0] == '(' && strings.HasSuffix(rule, ")"):
		s := c.selector()
		for _, inner := range Words(rule[1 : len(rule)-1]) {
			if err := s.set(c, inner); err != nil {
				return err
			}
		}
		u.selectors = append(u.selectors, s)
		return nil
	}
	return u.selectors[0].set(c, rule)
}

// setPassword applies >password or #hash, which add a password, or <password or !hash, which remove one.
func (u *User) setPassword(rule string) error {
	hash := rule[1:]
	if rule[0] == '>' || rule[0] == '<' {
		hash = Hash(hash)
	} else if len(hash) != 2*sha256.Size || strings.Trim(hash, "0123456789abcdef") != "" {
		return errHash
	}
	at := slices.Index(u.Passwords, hash)
	switch adds := rule[0] == '>' || rule[0] == '#'; {
	case adds && at < 0:
		u.Passwords = append(u.Passwords, hash)
	case !adds && at < 0:
		return errNoPassword
	case !adds:
		u.Passwords = slices.Delete(u.Passwords, at, at+1)
		return nil
	}
	u.NoPass = false
	return nil
}
