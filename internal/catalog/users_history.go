package catalog

import (
	"slices"

	"shoal/internal/acl"
)

// A node that restarts late, or with an empty data directory, finds a configuration that is new to it but old to the
// cluster. Applying it would bring back a deleted user or a retired password. So each entry remembers the declarations
// and passwords that its user has had, and such a stale edit is skipped.

// maxPast bounds what one entry remembers.
const maxPast = 16

// pastMark stands for the fingerprint of a declaration, or the hash of a password, in userOrigin.Past.
func pastMark(hash string) string { return hash[:min(len(hash), 16)] }

// originFor describes an entry that replaces the user's present one. The lock is held.
func (u *Users) originFor(name string) *userOrigin {
	o := u.applied.originOf(name)
	if o == nil {
		return nil
	}
	if old := u.entries[name].Origin; old != nil {
		o.Past = slices.Clone(old.Past)
		o.remember(old.Rules, old.Password)
	}
	if a := u.accounts[name]; a != nil {
		user := a.is.Load()
		o.remember(fingerprint([]string{user.Text()})) // the line that ACL SAVE wrote
		if name == acl.Default {
			o.remember(user.Passwords...)
		}
	}
	return o
}

func (o *userOrigin) remember(hashes ...string) {
	for _, hash := range hashes {
		if mark := pastMark(hash); mark != "" {
			o.Past = append(slices.DeleteFunc(o.Past, func(m string) bool { return m == mark }), mark)
		}
	}
	o.Past = o.Past[max(0, len(o.Past)-maxPast):]
}

// outdates reports whether the user has had a declaration or password, and was changed after the file that holds it
// was written. Both must hold: new content wins however old its file is, and so does old content that was just put
// back.
func (e userEntry) outdates(hash string, writtenAt int64) bool {
	return e.Origin != nil && writtenAt != 0 && writtenAt < e.At && slices.Contains(e.Origin.Past, pastMark(hash))
}

// withoutStale removes the stale edits from a diff. stored is the default user, or nil. The lock is held.
func (u *Users) withoutStale(d configDiff, stored *acl.User) configDiff {
	c, stale := u.startup, 0
	d.users = slices.DeleteFunc(slices.Clone(d.users), func(name string) bool {
		x, declared := c.users[name]
		if declared && u.entries[name].outdates(x.fingerprint, c.usersAt) {
			stale++
			return true
		}
		return false
	})
	if hash := c.passwordHash(); d.password && stored != nil && !stored.NoPass &&
		!slices.Contains(stored.Passwords, hash) && u.entries[acl.Default].outdates(hash, c.passwordAt) {
		d.password = false
		stale++
	}
	if stale > 0 {
		u.log.Warn("the configuration holds users or a password that the cluster has replaced since the file was "+
			"written, and they are ignored: update the file, or touch it to apply it anyway", "count", stale)
	}
	return d
}
