package catalog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"shoal/internal/acl"
)

// Users come from two sources: the node's configuration (requirepass, user lines, the ACL file) and ACL commands. The
// rule between them is that the configuration wins where it differs from the one that the node applied last, and
// changes nothing elsewhere. The node compares contents, because file times change whenever a container starts.

// declaration is one user of the configuration.
type declaration struct {
	user        *acl.User
	rules       []string
	fingerprint string
}

func newDeclaration(user *acl.User, rules []string) declaration {
	return declaration{user, rules, fingerprint(rules)}
}

type declarations map[string]declaration

// fingerprint identifies rules as they were written, whatever they mean to this release.
func fingerprint(rules []string) string { return acl.Hash(strings.Join(rules, " "))[:32] }

func (d declarations) fingerprints() map[string]string {
	out := make(map[string]string, len(d))
	for name, x := range d {
		out[name] = x.fingerprint
	}
	return out
}

// userConfig is what a node's configuration says about users.
type userConfig struct {
	users      declarations
	usersAt    int64  // modification time of their file, unix ms; 0: unknown
	password   string // requirepass; "": none
	passwordAt int64  // like usersAt
	hasACLFile bool
}

func (c userConfig) passwordHash() string {
	if c.password == "" {
		return ""
	}
	return acl.Hash(c.password)
}

// appliedConfig records the configuration that a node applied last.
type appliedConfig struct {
	Users             map[string]string `json:"Users,omitempty"`             // fingerprints by user name
	Password          string            `json:"Password,omitempty"`          // hash of requirepass
	PasswordChangedAt int64             `json:"PasswordChangedAt,omitempty"` // start that changed it, unix ms
	ACLFile           bool              `json:"ACLFile,omitempty"`
}

// userOrigin is the part of an appliedConfig that concerns one user. It travels with the user's entry, so that a node
// that restarts with an empty data directory can still tell whether its configuration has changed.
type userOrigin struct {
	Rules    string `json:"Rules,omitempty"`
	Password string `json:"Password,omitempty"` // only for the default user

	Past []string `json:"Past,omitempty"` // earlier declarations and passwords, oldest first: see pastMark
}

func (c *appliedConfig) originOf(name string) *userOrigin {
	if c == nil {
		return nil
	}
	o := &userOrigin{Rules: c.Users[name]}
	if name == acl.Default {
		o.Password = c.Password
	}
	return o
}

// legacyFile is what older releases recorded instead of an appliedConfig. They did not record requirepass, and did not
// update the record after ACL SAVE.
type legacyFile struct {
	At    int64             `json:"At"`              // modification time, unix ms
	Rules map[string]string `json:"Rules,omitempty"` // by user name, as ACL LIST showed them
}

// configDiff says where the configuration has changed.
type configDiff struct {
	users    []string // added, edited or removed
	password bool
	previous string // hash of the requirepass that was replaced; "": none or unknown
}

// diffApplied compares the configuration with the one applied last. Dropping the aclfile setting removes no user.
func (c userConfig) diffApplied(before *appliedConfig) configDiff {
	d := configDiff{password: before.Password != c.passwordHash(), previous: before.Password}
	for name, x := range c.users {
		if before.Users[name] != x.fingerprint {
			d.users = append(d.users, name)
		}
	}
	for name := range before.Users {
		if _, still := c.users[name]; !still && (c.hasACLFile || !before.ACLFile) {
			d.users = append(d.users, name)
		}
	}
	return d
}

// diffLegacy compares the configuration with an older release's record. Where that is not conclusive, the newer of the
// file and the entry wins.
func (c userConfig) diffLegacy(commands Commands, before *legacyFile, entries map[string]userEntry) configDiff {
	d := configDiff{password: c.passwordLooksNewer(commands, entries[acl.Default])}
	overrides := func(name string) bool {
		e := entries[name]
		return string(e.Rules) == before.Rules[name] || c.usersAt > e.At || c.usersAt < before.At || c.usersAt == 0
	}
	for name, x := range c.users {
		text, known := before.Rules[name]
		if (!known || !commands.declaresSame(x.rules, text)) && overrides(name) {
			d.users = append(d.users, name)
		}
	}
	for name := range before.Rules {
		if _, still := c.users[name]; !still && (c.hasACLFile || len(c.users) > 0) && overrides(name) {
			d.users = append(d.users, name)
		}
	}
	return d
}

// diffOrigins compares the configuration with the ones under which the cluster's entries were written.
func (c userConfig) diffOrigins(commands Commands, entries map[string]userEntry) (d configDiff) {
	for name, e := range entries {
		x, declared := c.users[name]
		switch {
		case e.Origin == nil && declared && c.usersAt > e.At,
			e.Origin != nil && e.Origin.Rules != x.fingerprint && (c.hasACLFile || len(c.users) > 0):
			d.users = append(d.users, name)
		}
	}
	if e := entries[acl.Default]; e.Origin != nil {
		d.password, d.previous = e.Origin.Password != c.passwordHash(), e.Origin.Password
	} else {
		d.password = c.passwordLooksNewer(commands, e)
	}
	return d
}

// passwordLooksNewer decides whether requirepass overrides a default user for which no earlier requirepass is recorded.
// In doubt it does, because otherwise the node would stay open or keep accepting a retired password.
func (c userConfig) passwordLooksNewer(commands Commands, e userEntry) bool {
	user, err := commands.decodeRules(e.Rules)
	if err != nil || e.Rules == nil || c.password == "" || slices.Contains(user.Passwords, c.passwordHash()) {
		return false
	}
	if _, declared := c.users[acl.Default]; declared {
		return c.passwordAt > max(e.At, c.usersAt)
	}
	return user.NoPass || c.passwordAt == 0 || c.passwordAt > e.At
}

// plan turns a diff into a change. stored is the default user's entry, or nil. A configuration that merely lacks a
// password never opens the cluster.
func (c userConfig) plan(catalog *acl.Catalog, d configDiff, stored *acl.User) change {
	ch := change{}
	for _, name := range d.users {
		if x, declared := c.users[name]; declared || name != acl.Default || c.password != "" {
			ch[name] = x.user
		}
	}
	if _, edited := ch[acl.Default]; !edited && d.password && c.password != "" && stored != nil {
		ch[acl.Default] = c.rotate(catalog, stored, d.previous)
	}
	return ch
}

// rotate applies a changed requirepass to the default user. If an ACL command has added that password already, the
// edit only completes a rotation: it retires the previous requirepass, and keeps passwords that were added since.
func (c userConfig) rotate(catalog *acl.Catalog, stored *acl.User, previous string) *acl.User {
	if !slices.Contains(stored.Passwords, c.passwordHash()) {
		return withPassword(catalog, stored, c.password)
	}
	if user, err := stored.With(catalog, []string{"!" + previous}); err == nil {
		return user
	}
	return stored // the previous password is retired already
}

// withPassword returns the user with password as its only one, or with none needed if password is "".
func withPassword(catalog *acl.Catalog, user *acl.User, password string) *acl.User {
	rules := []string{"resetpass", "#" + acl.Hash(password)}
	if password == "" {
		rules = []string{"nopass"}
	}
	user, err := user.With(catalog, rules)
	if err != nil {
		panic(err) // these rules apply to any user
	}
	return user
}

// initialStamp is the timestamp of a declared user for which the node has no entry and no evidence of an edit. It loses
// to every real change, and to the same stamp of a node that started earlier.
func initialStamp(now int64) int64 { return -now }

// Configure applies the node's configuration at start-up. lines are the arguments of the user directives, which an ACL
// file replaces. at is the modification time of the file that declares the users, in unix ms.
func (u *Users) Configure(lines [][]string, at int64) error {
	declared, err := u.parseLines(lines)
	if u.file != nil {
		declared, err = u.readFile()
	}
	if err != nil {
		return err
	}
	c := userConfig{declared, at, u.settings.Password(), u.PasswordAt, u.file != nil}
	u.mu.Lock()
	u.startup = c // for passwordPostdatesDefault
	u.mu.Unlock()
	if u.CatchUp != nil {
		u.CatchUp()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	var d configDiff
	switch {
	case u.applied != nil:
		d = c.diffApplied(u.applied)
	case u.legacy != nil:
		d = c.diffLegacy(u.commands, u.legacy, u.entries)
	}
	initial := change{}
	for name, x := range declared {
		// An entry that an older release made from this declaration is made again, with today's categories.
		e, ok := u.entries[name]
		if !ok || u.legacy != nil && e.Rules != nil && string(e.Rules) == u.legacy.Rules[name] {
			initial[name] = x.user
		}
	}
	u.record(c, d.password)
	u.commit(initial, initialStamp(u.now().UnixMilli()))
	u.apply(d)
	u.warnIfPasswordUnused()
	return u.save()
}

// record notes the configuration of this start. The lock is held.
func (u *Users) record(c userConfig, passwordChanged bool) {
	before := cmp.Or(u.applied, &appliedConfig{})
	now := &appliedConfig{c.users.fingerprints(), c.passwordHash(), before.PasswordChangedAt, c.hasACLFile}
	if passwordChanged {
		now.PasswordChangedAt = u.now().UnixMilli()
	}
	u.unsaved = u.unsaved || u.applied == nil || passwordChanged || now.ACLFile != before.ACLFile ||
		!maps.Equal(now.Users, before.Users)
	u.startup, u.applied, u.legacy = c, now, nil
}

// apply makes the changed parts of the configuration win. The lock is held.
func (u *Users) apply(d configDiff) []userEntry {
	var stored *acl.User
	if a := u.given.Load(); a != nil {
		stored = a.is.Load()
	}
	d = u.withoutStale(d, stored)
	ch := u.startup.plan(u.commands.Current, d, stored)
	if len(ch) > 0 {
		names := slices.Sorted(maps.Keys(ch))
		u.log.Info("the changed configuration overrides stored ACL users on all nodes",
			"count", len(names), "users", strings.Join(names[:min(len(names), 10)], ", "))
	}
	if _, changed := ch[acl.Default]; !changed && stored != nil && !stored.NoPass &&
		(d.password || slices.Contains(d.users, acl.Default)) {
		u.log.Warn("the configuration no longer sets a password, but the default user keeps its stored one; " +
			"to remove it, run ACL SETUSER default nopass")
	}
	return u.commit(ch, u.now().UnixMilli())
}

// warnIfPasswordUnused tells the operator that requirepass is not in force. The lock is held.
func (u *Users) warnIfPasswordUnused() {
	if hash := u.startup.passwordHash(); hash != "" && !slices.Contains(u.Named(acl.Default).Passwords, hash) {
		u.log.Warn("requirepass is not in force: a user line, the ACL file or ACL SETUSER overrides it for the "+
			"default user", "password_required", !u.AdmitsAll())
	}
}

// passwordPostdatesDefault reports whether the default user's first entry, just received from another node, was written
// before this node started with a changed requirepass, which must then still win. The lock is held.
func (u *Users) passwordPostdatesDefault() bool {
	e := u.entries[acl.Default]
	return e.Rules != nil && u.applied != nil && u.startup.password != "" &&
		u.applied.PasswordChangedAt != 0 && e.At < u.applied.PasswordChangedAt &&
		(e.Origin == nil || e.Origin.Password != u.applied.Password)
}

// join takes the users of the cluster that this node joins, and returns the entries that changed. They override what
// the node had. If the node replaces a member of the same name, it has restarted with an empty data directory, and a
// changed configuration wins as at any restart.
func (u *Users) join(cluster []userEntry, replaces bool) (changed []userEntry, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	theirs := make(map[string]userEntry, len(cluster))
	for _, e := range cluster {
		if u.adopt(e) {
			theirs[string(e.Name)], changed = e, append(changed, e)
		}
	}
	if theirs[acl.Default].Rules != nil && !u.AdmitsAll() {
		// Users that clients created before the join, without the cluster's password, must not spread.
		for _, e := range u.sorted() {
			name := string(e.Name)
			if _, known := theirs[name]; known {
				continue
			}
			u.put(userEntry{Name: e.Name}, nil)
			delete(u.entries, name)
			if x, declared := u.startup.users[name]; declared {
				u.commit(change{name: x.user}, initialStamp(u.now().UnixMilli()))
			}
			changed = append(changed, e)
		}
	}
	if d := u.startup.diffOrigins(u.commands, theirs); replaces {
		changed = append(changed, u.apply(d)...)
	} else if len(d.users) > 0 || d.password && theirs[acl.Default].Rules != nil && u.startup.password != "" {
		u.log.Warn("this node's requirepass or users differ from the cluster's; a new member takes the cluster's")
	}
	return changed, u.save()
}

// replaceAll plans ACL LOAD: the declared users replace all others. The lock is held.
func (u *Users) replaceAll(declared declarations) change {
	ch := change{}
	for name := range u.accounts {
		ch[name] = nil
	}
	for name, x := range declared {
		ch[name] = x.user
	}
	u.noteDeclared(declared.fingerprints())
	return ch
}

// NoteWritten records that the node itself wrote users to its configuration (ACL SAVE, CONFIG REWRITE), so that the
// next start does not mistake them for an edit. lines is a result of Users.Lines.
func (u *Users) NoteWritten(lines []string) error {
	written := make(map[string]string, len(lines))
	for _, line := range lines {
		words := strings.Split(line, " ")
		written[words[0]] = fingerprint(words[1:])
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.noteDeclared(written)
	return u.save()
}

// noteDeclared replaces the fingerprints of the applied configuration. The lock is held.
func (u *Users) noteDeclared(fingerprints map[string]string) {
	if u.applied != nil && !maps.Equal(u.applied.Users, fingerprints) {
		applied := *u.applied
		applied.Users = fingerprints
		u.applied, u.unsaved = &applied, true
	}
}
