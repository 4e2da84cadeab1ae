package catalog

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"shoal/internal/acl"
)

// The changes that clients and other nodes make to users. The server applies each one to its open connections.

// ChangedUser names a user that was created, changed or removed.
type ChangedUser struct {
	Name string
	At   int64 // the timestamp of the new entry, unix ms
}

func changedUsers(list []userEntry) []ChangedUser {
	changed := make([]ChangedUser, len(list))
	for i, e := range list {
		changed[i] = ChangedUser{string(e.Name), e.At}
	}
	return changed
}

// Enforcer applies changed users to the open connections. It is called without the lock, before the other nodes are
// waited for.
type Enforcer func([]ChangedUser)

// changeEverywhere applies a change on this node and on all reachable nodes. See update for plan.
func (u *Users) changeEverywhere(enforce Enforcer, plan func() (change, error)) error {
	list, err := u.update(plan)
	if len(list) == 0 {
		return err
	}
	enforce(changedUsers(list))
	return u.Publish.publish(encoded(list), err)
}

const errUserName acl.Reason = "Usernames can't contain spaces or null characters"

func validName(name string) bool { return !strings.ContainsAny(name, " \t\n\v\f\r\x00") }

// Set applies rules to a user, and creates the user if necessary.
func (u *Users) Set(name string, rules []string, enforce Enforcer) error {
	if !validName(name) {
		return errUserName
	}
	return u.changeEverywhere(enforce, func() (change, error) {
		user, err := cmp.Or(u.Named(name), acl.New(u.rules())).With(u.rules(), rules)
		return change{name: user}, err
	})
}

const errDeleteDefault acl.Reason = "The 'default' user cannot be removed"

// Delete removes users, and returns how many of them existed. It also removes users again that are already removed, so
// that repeating it after an UncertainError asks the other nodes for their confirmation again.
func (u *Users) Delete(names []string, enforce Enforcer) (int, error) {
	if slices.Contains(names, acl.Default) {
		return 0, errDeleteDefault
	}
	removed := map[string]bool{}
	err := u.changeEverywhere(enforce, func() (change, error) {
		ch := change{}
		for _, name := range names {
			if e, ok := u.entries[name]; ok {
				ch[name] = nil
				if e.Rules != nil {
					removed[name] = true
				}
			}
		}
		return ch, nil
	})
	return len(removed), err
}

// SharePassword completes a change of requirepass: if the default user has an entry, or always is set, the new
// password replaces its passwords on all nodes.
func (u *Users) SharePassword(always bool, enforce Enforcer) error {
	return u.changeEverywhere(enforce, func() (change, error) {
		if u.Default() == nil && !always {
			return nil, nil
		}
		return change{acl.Default: withPassword(u.commands.Current, u.Named(acl.Default), u.settings.Password())}, nil
	})
}

// PasswordInForce returns requirepass, or "" if a change of the default user has retired it. It takes no lock.
func (u *Users) PasswordInForce() string {
	password := u.settings.Password()
	if account := u.Default(); account != nil && !account.User().Accepts([]byte(password)) {
		return ""
	}
	return password
}

// Merge takes the newer ones of another node's encoded entries. The changes are in force even if saving them fails.
func (u *Users) Merge(entries []byte) ([]ChangedUser, error) {
	var list []userEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return nil, err
	}
	taken, err := u.merge(list)
	return changedUsers(taken), err
}

// Join is Merge for the entries of the cluster that this node joins, which override its own. replaces says that the
// node takes the place of a member of the same name.
func (u *Users) Join(entries []byte, replaces bool) ([]ChangedUser, error) {
	var list []userEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return nil, err
	}
	changed, err := u.join(list, replaces)
	return changedUsers(changed), err
}
