package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/acl"
)

// Users holds the ACL users. Every node stores all of them, and the later of two changes to a user wins (see
// replicated.go). Until the default user is changed it has no entry, and its password is this node's requirepass.
type Users struct {
	// These fields are set before the server starts.
	CatchUp    func()    // merges what the other members have, before Configure applies any edit; nil: there are none
	Publish    Publisher // nil: there are no other nodes
	PasswordAt int64     // modification time of the file that holds requirepass, unix ms; 0: unknown

	commands Commands
	settings UserSettings // this field and the next three are set by Attach
	file     ACLFile      // nil: there is none
	now      func() time.Time
	log      *slog.Logger

	// Commands read these two without the lock, which is held while the users are saved.
	given  atomic.Pointer[Account] // the default user, if it has an entry
	byName sync.Map                // the same as accounts

	mu       sync.Mutex
	entries  map[string]userEntry
	accounts map[string]*Account
	digest   string                 // of entries; "" if it must be computed again
	keep     func(raw []byte) error // stores keptUsers; nil: nothing is stored
	unsaved  bool                   // the disk lacks a change
	applied  *appliedConfig         // nil before the first start
	legacy   *legacyFile            // set if the data directory was last written by a release without appliedConfig
	startup  userConfig             // the configuration at this start
}

// keptUsers is the form of Users on disk.
type keptUsers struct {
	Users  []userEntry    `json:"Users"`
	File   *legacyFile    `json:"File,omitempty"`
	Config *appliedConfig `json:"Config,omitempty"`
}

// Account links connections to their user, so that they see changes to it.
type Account struct {
	name  string
	since int64 // the At of the first entry that this node had of the user, or 0 for an initialStamp
	is    atomic.Pointer[acl.User]
}

// Name returns the name of the user.
func (a *Account) Name() string { return a.name }

// User returns the user's present state. A removed user has no rights.
func (a *Account) User() *acl.User { return a.is.Load() }

// userEntry is one user, on disk and between nodes.
type userEntry struct {
	Name  []byte `json:"Name"`
	Rules []byte `json:"Rules"` // see encodeRules; nil: the user was removed
	At    int64  `json:"At"`    // unix ms, or one more than the entry it replaces; see also initialStamp

	// RemovedAt is the At of the last removal of a user of this name, or 0. By it, a node that has missed the removal
	// tells the new user from the old one. Older releases drop it.
	RemovedAt int64 `json:"RemovedAt,omitempty"`

	// Origin is what the configuration of the writing node said about the user. Older releases drop it.
	Origin *userOrigin `json:"Origin,omitempty"`
}

func (e userEntry) revision() revision { return revision{string(e.Name), e.At, e.Rules} }

// lastRemoval returns the RemovedAt of an entry that replaces e.
func (e userEntry) lastRemoval() int64 {
	if e.Rules == nil {
		return e.At
	}
	return e.RemovedAt
}

const (
	maxUsers     = 10_000   // as many tombstones are kept, so that a node that was away does not restore removed users
	maxUserBytes = 16 << 20 // of all rules together
)

var errManyUsers = errors.New("the users would exceed 10000 users or 16 MiB of rules: remove some with ACL DELUSER")

// NewUsers returns a set that holds only the default user. It can load, merge and list entries at once. Everything else
// needs Attach first.
func NewUsers(commands Commands) *Users {
	return &Users{commands: commands, entries: map[string]userEntry{}, accounts: map[string]*Account{}}
}

// UserSettings are the settings of a node that concern users. They may change at any time.
type UserSettings interface {
	Password() string             // requirepass; "": none
	NewUsersGetAllChannels() bool // acl-pubsub-default
}

// Attach gives the users the settings, ACL file, clock and log of their server, before it starts. file may be nil.
func (u *Users) Attach(settings UserSettings, file ACLFile, now func() time.Time, log *slog.Logger) {
	u.settings, u.file, u.now, u.log = settings, file, now, log
}

// Default returns the account of the default user, or nil if that user has no entry. It takes no lock.
func (u *Users) Default() *Account { return u.given.Load() }

// LogIn checks credentials, and if they are valid calls bind with the user's account, which is nil for the default
// user. No change to the users happens between the two, and bind must not call Users.
func (u *Users) LogIn(name, passwordHash string, bind func(*Account)) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if user := u.Named(name); user == nil || !user.AcceptsHash(passwordHash) {
		return false
	}
	if name == acl.Default {
		bind(nil)
	} else {
		bind(u.accounts[name])
	}
	return true
}

// Account returns the account of a user that has an entry, or nil.
func (u *Users) Account(name string) *Account {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.accounts[name]
}

// All encodes all entries, for Merge on another node.
func (u *Users) All() []byte {
	u.mu.Lock()
	defer u.mu.Unlock()
	return encoded(u.sorted())
}

// Digest is equal on two nodes that hold the same users. It is "" if there are no entries.
func (u *Users) Digest() string {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.digest == "" && len(u.entries) > 0 {
		u.digest = digestOf(u.sorted())
	}
	return u.digest
}

// MissingFrom encodes the entries that another node lacks, given its result of All. It returns nil if there are none.
func (u *Users) MissingFrom(peer []byte) ([]byte, error) {
	u.mu.Lock()
	ours := u.sorted()
	u.mu.Unlock()
	return missingFrom(ours, peer)
}

// sorted returns all entries by name. The lock is held.
func (u *Users) sorted() []userEntry {
	return slices.SortedFunc(maps.Values(u.entries), func(a, b userEntry) int { return bytes.Compare(a.Name, b.Name) })
}

// merge stores the entries that are newer than this node's, and returns them.
func (u *Users) merge(list []userEntry) (taken []userEntry, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	hadDefault := u.given.Load() != nil
	for _, e := range list {
		if old, ok := u.entries[string(e.Name)]; (!ok || e.revision().supersedes(old.revision())) && u.adopt(e) {
			taken = append(taken, e)
		}
	}
	if !hadDefault && u.passwordPostdatesDefault() {
		user := withPassword(u.commands.Current, u.Default().User(), u.startup.password)
		u.commit(change{acl.Default: user}, u.now().UnixMilli())
	}
	return taken, u.save()
}

// adopt stores an entry, unless it has rules that only a later release understands. The lock is held.
func (u *Users) adopt(e userEntry) bool {
	user, err := u.commands.decodeRules(e.Rules)
	if err == nil {
		u.put(e, user)
	}
	return err == nil
}

// put stores an entry. The connections of a removed user lose all rights at once. The lock is held.
func (u *Users) put(e userEntry, user *acl.User) {
	name := string(e.Name)
	old := u.accounts[name]
	if e.Rules == nil {
		delete(u.accounts, name)
		u.byName.Delete(name)
	} else {
		a := old
		if old == nil || e.RemovedAt > old.since {
			a = &Account{name: name, since: max(e.At, 0)}
		}
		a.is.Store(user)
		u.accounts[name] = a
		u.byName.Store(name, a)
	}
	if name == acl.Default {
		u.given.Store(u.accounts[name])
	}
	if old != nil && old != u.accounts[name] {
		old.is.Store(acl.New(u.commands.Current))
	}
	u.entries[name], u.digest, u.unsaved = e, "", true
}

// save writes unsaved changes to disk, after dropping the oldest tombstones beyond maxUsers. The lock is held.
func (u *Users) save() error {
	if !u.unsaved {
		return nil
	}
	if over := len(u.entries) - len(u.accounts) - maxUsers; over > 0 {
		gone := slices.DeleteFunc(u.sorted(), func(e userEntry) bool { return e.Rules != nil })
		slices.SortStableFunc(gone, func(a, b userEntry) int { return cmp.Compare(a.At, b.At) })
		for _, e := range gone[:over] {
			delete(u.entries, string(e.Name))
		}
	}
	if u.keep != nil {
		if err := u.keep(encoded(keptUsers{Users: u.sorted(), File: u.legacy, Config: u.applied})); err != nil {
			return fmt.Errorf("the users cannot be saved: %w", err)
		}
	}
	u.unsaved = false
	return nil
}

// change maps user names to their new state. A nil user is removed.
type change map[string]*acl.User

// entriesOf turns a change into entries that supersede the present ones. The lock is held.
func (u *Users) entriesOf(ch change, at int64) []userEntry {
	list := make([]userEntry, 0, len(ch))
	for _, name := range slices.Sorted(maps.Keys(ch)) {
		e := userEntry{Name: []byte(name), At: at, Origin: u.originFor(name)}
		if old, ok := u.entries[name]; ok {
			e.At, e.RemovedAt = max(at, old.At+1), old.lastRemoval()
		}
		if ch[name] != nil {
			e.Rules = encodeRules(ch[name])
		}
		list = append(list, e)
	}
	return list
}

// commit applies a change in memory. The lock is held.
func (u *Users) commit(ch change, at int64) []userEntry { return u.putAll(u.entriesOf(ch, at), ch) }

func (u *Users) putAll(list []userEntry, ch change) []userEntry {
	for _, e := range list {
		u.put(e, ch[string(e.Name)])
	}
	return list
}

// fits reports whether new entries stay within the limits, or at least add nothing. The lock is held.
func (u *Users) fits(list []userEntry) bool {
	size, moreUsers, moreBytes := 0, 0, 0
	for _, e := range u.entries {
		size += len(e.Name) + len(e.Rules)
	}
	for _, e := range list {
		if old := u.entries[string(e.Name)]; old.Rules != nil {
			moreUsers, moreBytes = moreUsers-1, moreBytes-len(old.Name)-len(old.Rules)
		}
		if e.Rules != nil {
			moreUsers, moreBytes = moreUsers+1, moreBytes+len(e.Name)+len(e.Rules)
		}
	}
	return (moreUsers <= 0 || len(u.accounts)+moreUsers <= maxUsers) &&
		(moreBytes <= 0 || size+moreBytes <= maxUserBytes)
}

// update applies the change that plan returns, all of it or none, and saves it. plan runs under the lock, so that
// concurrent changes to one user do not overwrite each other. If entries are returned with an error, they are in force
// but not on disk.
func (u *Users) update(plan func() (change, error)) ([]userEntry, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	applied := u.applied
	ch, err := plan()
	if err != nil || len(ch) == 0 {
		return nil, err
	}
	list := u.entriesOf(ch, u.now().UnixMilli())
	if !u.fits(list) {
		u.applied = applied // the plan of ACL LOAD replaces it
		return nil, errManyUsers
	}
	u.putAll(list, ch)
	return list, u.save()
}

// Touched reports whether any user was ever created or changed.
func (u *Users) Touched() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.entries) > 0
}

// Names returns the names of all users, including the default user.
func (u *Users) Names() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	names := slices.Collect(maps.Keys(u.accounts))
	if u.accounts[acl.Default] == nil {
		names = append(names, acl.Default)
	}
	slices.Sort(names)
	return names
}

// Keep loads the users from raw, which an earlier run passed to keep or is nil, and stores them with keep from now on.
func (u *Users) Keep(raw []byte, keep func(raw []byte) error) error {
	var had keptUsers
	if raw != nil {
		if err := json.Unmarshal(raw, &had); err != nil {
			return err
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, e := range had.Users {
		u.adopt(e)
	}
	u.applied, u.legacy, u.keep, u.unsaved = had.Config, had.File, keep, false
	return nil
}

// Lines returns the users as ACL LIST shows them, without the word "user". If changed is set, it omits a default user
// that has no entry.
func (u *Users) Lines(changed bool) (lines []string) {
	for _, name := range u.Names() {
		if user := u.Named(name); user != nil && (!changed || u.Account(name) != nil) {
			lines = append(lines, name+" "+user.Text())
		}
	}
	return lines
}

// Named returns a user, or nil. It takes no lock.
func (u *Users) Named(name string) *acl.User {
	if a, ok := u.byName.Load(name); ok {
		return a.(*Account).User()
	}
	if name != acl.Default {
		return nil
	}
	return acl.Everything(u.commands.Current, u.settings.Password())
}

// rules returns the catalog with which new rules are parsed.
func (u *Users) rules() *acl.Catalog {
	return u.commands.Current.Open(u.settings.NewUsersGetAllChannels())
}

// AdmitsAll reports whether clients may act as the default user without AUTH.
func (u *Users) AdmitsAll() bool {
	if a := u.given.Load(); a != nil {
		is := a.is.Load()
		return is.On && is.NoPass
	}
	return u.settings.Password() == ""
}

// ReadableBy returns a test of whether a user may read a key. An unknown user may read none.
func (u *Users) ReadableBy(name string) func(key []byte) bool {
	user := u.Named(name)
	return func(key []byte) bool { return user != nil && user.Reads(key) }
}
