package resp

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"shoal/acl"
	"shoal/pubsub"
)

// Users are the users that a node knows. All nodes keep all of them, on their disks, too: who is told of a change that
// is newer than his takes it, and nodes that meet again tell each other what they have. So ACL SETUSER works on any
// node, and of two changes of one user on both sides of a cut the later one stays. The user "default" has the password
// of requirepass until somebody changes him.
type Users struct {
	commands *Table
	catalog  *acl.Catalog
	settings *Settings // of the server, as those below
	file     ACLFile   // nil: there is none
	now      func() time.Time

	given atomic.Pointer[account] // the default user, once somebody has changed him

	mu       sync.Mutex
	entries  map[string]userEntry
	accounts map[string]*account
	seen     seenFile
	keep     func(raw []byte) error // writes down keptUsers; nil: nothing is kept
}

// keptUsers are what a node writes down.
type keptUsers struct {
	Users []userEntry
	File  seenFile
}

// seenFile is what this node's file has said when it was last read: what it says again is no change.
type seenFile struct {
	At    int64             // when it was written, unix ms
	Rules map[string]string `json:",omitempty"` // by user
}

// account is a user and who is connected as him: connections see what becomes of him.
type account struct {
	name string
	is   atomic.Pointer[acl.User]
}

// userEntry is what nodes tell each other.
type userEntry struct {
	Name, Rules []byte // no Rules: the user was removed
	At          int64  // unix ms, or one more than what it replaces
}

const (
	// and as many removed ones are remembered, so that a node that was away does not bring them back
	maxUsers     = 10_000
	maxUserBytes = 16 << 20 // of all rules together
)

var errManyUsers = errors.New("there is no room for more users")

// usersTable is for who has no other: numbers of commands are the same in all tables.
var usersTable = sync.OnceValue(Commands)

// NewUsers knows none but the default user.
func NewUsers() *Users {
	t := usersTable()
	return &Users{commands: t, catalog: catalogOf(t), entries: map[string]userEntry{}, accounts: map[string]*account{}}
}

// catalogOf lists the commands that ACL rules may name: those of the table and the unsupported ones.
func catalogOf(t *Table) *acl.Catalog {
	var entries func(list []*Command) []acl.Entry
	entries = func(list []*Command) (out []acl.Entry) {
		for _, c := range list {
			e := acl.Entry{Name: c.Name, Categories: c.Categories}
			if !plainToRules(c) {
				e.Sub = entries(c.Subcommands)
			}
			out = append(out, e)
		}
		return out
	}
	list := entries(t.All())
	for _, c := range unsupportedCommands {
		container, sub, isSub := strings.Cut(c.name, "|")
		if !isSub {
			list = append(list, acl.Entry{Name: c.name, Categories: c.categories})
			continue
		}
		i := slices.IndexFunc(list, func(e acl.Entry) bool { return e.Name == container })
		list[i].Sub = append(list[i].Sub, acl.Entry{Name: sub, Categories: c.categories})
	}
	return acl.NewCatalog(aclOrder, list)
}

// plainToRules reports whether rules know no subcommands of a command, as they know none of DEBUG in Redis:
// +debug|object allows a first argument.
func plainToRules(c *Command) bool { return c.Name == "debug" }

// find is a user that somebody has made or changed, nil for none.
func (u *Users) find(name string) *account {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.accounts[name]
}

// All is everything, for Server.LearnUsers.
func (u *Users) All() []byte {
	u.mu.Lock()
	defer u.mu.Unlock()
	return encoded(u.sorted())
}

// sorted are all entries, by name.
func (u *Users) sorted() []userEntry {
	return slices.SortedFunc(maps.Values(u.entries), func(a, b userEntry) int { return bytes.Compare(a.Name, b.Name) })
}

// encoded is plain data as JSON.
func encoded(x any) []byte {
	raw, err := json.Marshal(x)
	if err != nil {
		panic(err) // there is nothing that cannot be written
	}
	return raw
}

// merge takes what is newer, and returns whom that changes.
func (u *Users) merge(list []userEntry) (changed []*account, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, e := range list {
		old, ok := u.entries[string(e.Name)]
		if ok && cmp.Or(cmp.Compare(old.At, e.At), bytes.Compare(old.Rules, e.Rules)) >= 0 {
			continue
		}
		now, err := acl.Parse(u.catalog, string(e.Rules))
		if err != nil {
			continue // of a later version of this program
		}
		changed = append(changed, u.put(e, now))
	}
	if len(changed) > 0 {
		err = u.save()
	}
	return changed, err
}

// put notes a user. One that is removed may do nothing any more, and nobody connects as him.
func (u *Users) put(e userEntry, now *acl.User) *account {
	name := string(e.Name)
	a := u.accounts[name]
	if a == nil {
		a = &account{name: name}
	}
	a.is.Store(now)
	u.entries[name], u.accounts[name] = e, a
	if e.Rules == nil {
		a.is.Store(acl.New(u.catalog))
		delete(u.accounts, name)
	}
	if name == acl.Default {
		u.given.Store(u.accounts[name])
	}
	return a
}

// save writes everything down, but for the oldest of very many users that were removed.
func (u *Users) save() error {
	var gone []userEntry
	for _, e := range u.entries {
		if e.Rules == nil {
			gone = append(gone, e)
		}
	}
	if len(gone) > maxUsers {
		slices.SortFunc(gone, func(a, b userEntry) int {
			return cmp.Or(cmp.Compare(a.At, b.At), bytes.Compare(a.Name, b.Name))
		})
		for _, e := range gone[:len(gone)-maxUsers] {
			delete(u.entries, string(e.Name))
		}
	}
	if u.keep == nil {
		return nil
	}
	return u.keep(encoded(keptUsers{u.sorted(), u.seen}))
}

// change is a new state of some users: nil ones are to be removed.
type change map[string]*acl.User

// write puts a change into force, as a whole, and answers what the other nodes are to be told.
func (u *Users) write(ch change, at int64) (changed []*account, news []byte, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	size, count := 0, len(u.accounts)
	for _, e := range u.entries {
		size += len(e.Name) + len(e.Rules)
	}
	list := []userEntry{}
	for _, name := range slices.Sorted(maps.Keys(ch)) {
		old := u.entries[name]
		e := userEntry{Name: []byte(name), At: max(at, old.At+1)}
		if ch[name] != nil {
			e.Rules = []byte(ch[name].Text(u.catalog))
			size += len(e.Name) + len(e.Rules) - len(old.Name) - len(old.Rules)
			if old.Rules == nil {
				count++
			}
		}
		list = append(list, e)
	}
	if count > maxUsers || size > maxUserBytes {
		return nil, nil, errManyUsers
	}
	for _, e := range list {
		changed = append(changed, u.put(e, ch[string(e.Name)]))
	}
	return changed, encoded(list), u.save()
}

// touched reports whether users were ever made or changed.
func (u *Users) touched() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.entries) > 0
}

// names are those of all users, the default one among them.
func (u *Users) names() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	names := slices.Collect(maps.Keys(u.accounts))
	if u.accounts[acl.Default] == nil {
		names = append(names, acl.Default)
	}
	slices.Sort(names)
	return names
}

// Keep recovers the users that a node had, from what keep has written down, nil for nothing, and writes them down from
// now on.
func (u *Users) Keep(raw []byte, keep func(raw []byte) error) error {
	var had keptUsers
	if raw != nil {
		if err := json.Unmarshal(raw, &had); err != nil {
			return err
		}
	}
	_, err := u.merge(had.Users)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.seen, u.keep = had.File, keep
	return err
}

// Configure takes in the users that the node's file names. lines are the arguments of redis.conf's directive user;
// where there is an ACL file it counts. at is when the file was written, unix ms: who was changed since stays as he is,
// and so does everybody of whom the file says what it has said before.
func (u *Users) Configure(lines [][]string, at int64) error {
	ch, err := u.declared(lines)
	if u.file != nil {
		ch, err = u.readFile()
	}
	if err != nil {
		return err
	}
	u.mu.Lock()
	before := u.seen
	if u.seen = (seenFile{At: at, Rules: map[string]string{}}); at <= before.At {
		at = u.now().UnixMilli() // a copied file may have any time
	}
	var list []userEntry
	for name, now := range ch {
		text := now.Text(u.catalog)
		if u.seen.Rules[name] = text; before.Rules[name] != text {
			list = append(list, userEntry{Name: []byte(name), Rules: []byte(text), At: at})
		}
	}
	if len(ch)+len(before.Rules) > 0 {
		err = u.save()
	}
	u.mu.Unlock()
	if err != nil {
		return err
	}
	_, err = u.merge(list)
	return err
}

// declared makes users of lines such as "alice on >secret ~cart:* +@read".
func (u *Users) declared(lines [][]string) (change, error) {
	ch, catalog := change{}, u.rules()
	for _, line := range lines {
		name := strings.Join(line[:min(len(line), 1)], "")
		if name == "" || !validName(name) {
			return nil, fmt.Errorf("Error in user declaration '%s': %w", name, errUserName)
		}
		if ch[name] != nil {
			return nil,
				fmt.Errorf("Error in user declaration '%s': Duplicate user found. A user can only be defined once in "+
					"config files", name)
		}
		now, err := acl.New(catalog).With(catalog, line[1:])
		if rule := (*acl.RuleError)(nil); errors.As(err, &rule) {
			err = fmt.Errorf("Error in user declaration '%s': %w", rule.Rule, rule.Cause)
		}
		if err != nil {
			return nil, err
		}
		ch[name] = now
	}
	return ch, nil
}

// lines are all users as ACL LIST shows them, but for the word user. changed: those alone that somebody has made or
// changed.
func (u *Users) lines(changed bool) (lines []string) {
	for _, name := range u.names() {
		if a := u.find(name); a != nil || name == acl.Default && !changed {
			lines = append(lines, name+" "+u.named(name).Text(u.catalog))
		}
	}
	return lines
}

// named is a user as he is, nil for none.
func (u *Users) named(name string) *acl.User {
	if a := u.find(name); a != nil {
		return a.is.Load()
	}
	if name != acl.Default {
		return nil
	}
	return acl.Everything(u.catalog, u.settings.Password())
}

// rules are for new rules.
func (u *Users) rules() *acl.Catalog { return u.catalog.Open(u.settings.AllChannels.Load()) }

// admitsAll reports whether everybody may connect, as the default user.
func (u *Users) admitsAll() bool {
	if a := u.given.Load(); a != nil {
		is := a.is.Load()
		return is.On && is.NoPass
	}
	return u.settings.Password() == ""
}

// LearnUsers takes what another node told.
func (s *Server) LearnUsers(news []byte) error {
	var list []userEntry
	if err := json.Unmarshal(news, &list); err != nil {
		return err
	}
	changed, err := s.opts.Users.merge(list)
	s.enforce(nil, changed)
	return err
}

// enforce closes connections of users that are gone, or that may not listen to what they listen to any more: by's own
// after its reply.
func (s *Server) enforce(by *Conn, changed []*account) {
	if len(changed) == 0 {
		return
	}
	for _, c := range s.open() {
		a := c.account.Load()
		if a == nil {
			a = s.opts.Users.given.Load()
		}
		if a == nil || !slices.Contains(changed, a) || s.opts.Users.find(a.name) == a && !s.overhears(c, a.is.Load()) {
			continue
		}
		s.expel(by, c)
	}
}

// expel closes a connection: by's own after its reply.
func (s *Server) expel(by, c *Conn) {
	if c.SetAuthenticated(false); c == by {
		c.CloseAfterReply()
	} else {
		c.guard.Close()
	}
}

// overhears reports whether a client listens to what a user may not.
func (s *Server) overhears(c *Conn, u *acl.User) (yes bool) {
	if !c.listens() {
		return false
	}
	s.topics.Lock()
	defer s.topics.Unlock()
	s.topics.index.Of(c, func(k pubsub.Kind, name string, _ int) {
		yes = yes || !u.Hears(acl.Channel{Name: []byte(name), Pattern: k == pubsub.Pattern})
	})
	return yes
}
