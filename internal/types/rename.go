package types

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// carryCommands move or copy a value of any type to another key.
var carryCommands = []*Command{
	{Name: "rename", Code: 85 | Writes, Arity: 3, Keys: twoKeys, Across: rename, Help: Help{
		Summary: "Renames a key, overwriting the destination", Since: "1.0.0", Group: groupGeneric,
		Complexity: perByte,
		ACL:        aclKeyspace, KeyFlags: keyMove, OtherKeyFlags: keyOverwrite,
		Args: argsRename}},
	{Name: "renamenx", Code: 86 | Writes, Class: OnlyHome, Arity: 3, Flags: Fast, Keys: twoKeys, Across: renameNew,
		Help: Help{
			Summary: "Renames a key unless the destination exists", Since: "1.0.0", Group: groupGeneric,
			Complexity: perByte,
			ACL:        aclKeyspace, KeyFlags: keyMove, OtherKeyFlags: keyInsert,
			Args: argsRename}},
	{Name: "copy", Code: 87 | Writes, Arity: -3, Flags: Grows, Keys: twoKeys, Across: copyKey, Help: Help{
		Summary: "Copies a key's value to another key", Since: "6.2.0", Group: groupGeneric, Complexity: perByte,
		ACL: aclKeyspace, KeyFlags: keyRead, OtherKeyFlags: keyOverwrite,
		Args: []Argument{
			{Name: "source", Kind: "key"}, {Name: "destination", Kind: "key"},
			optional(Argument{Name: "destination-db", Kind: "integer", Token: "DB"}),
			optional(Token("replace", "REPLACE"))}}},
}

var (
	keyMove    = []string{"RW", "access", "delete"}
	argsRename = []Argument{{Name: "key", Kind: "key"}, {Name: "newkey", Kind: "key"}}
)

func rename(s *Space, args [][]byte) Reply {
	refusal := s.lacksSource(args)
	switch {
	case refusal != nil:
		return *refusal
	case string(args[0]) == string(args[1]):
		return Reply{Form: OK}
	}
	return moveContents(s, args[0], args[1], (*Call).overwriteWith, Reply{Form: OK})
}

// renameNew is a conditional write, like COPY without REPLACE: only one concurrent client gets the new name.
func renameNew(s *Space, args [][]byte) Reply {
	refusal := s.lacksSource(args)
	switch {
	case refusal != nil:
		return *refusal
	case !s.free(args[1]):
		return Reply{Form: Int}
	}
	return moveContents(s, args[0], args[1], (*Call).claimAs, Reply{Form: Int, Int: 1})
}

// moveContents removes one key, has write store its contents under another, and returns done.
func moveContents(s *Space, from, to []byte, write func(*Call, []causal.Version, string), done Reply) Reply {
	if s.mustWaitFor(from) {
		return replyTooLong
	}
	values := s.contents(from)
	s.On(from, leave)
	s.On(to, func(c *Call) { write(c, values, "rename_to") })
	return done
}

func copyKey(s *Space, args [][]byte) Reply {
	replace, db, errText := CopyOptions(args)
	switch {
	case errText == "" && (db < 0 || db == s.database) && string(args[0]) == string(args[1]):
		errText = errSameObject
	case errText == "" && db >= 0 && db != s.database:
		errText = "ERR a script cannot copy to another database"
	}
	if errText != "" {
		return Reply{Form: Error, Err: errText}
	}
	refusal := s.lacksSource(args)
	switch {
	case refusal != nil && refusal.Err == errNoSuchKey, refusal == nil && !replace && !s.free(args[1]):
		return Reply{Form: Int}
	case refusal != nil:
		return *refusal
	case s.mustWaitFor(args[0]):
		return replyTooLong
	}
	// A copy starts from plain sums. If the two keys merge later, they are rivals and do not share increments.
	values := causal.FoldIncrements(s.contents(args[0]))
	s.On(args[1], func(c *Call) {
		if replace {
			c.overwriteWith(values, "copy_to")
		} else {
			c.claimAs(values, "copy_to")
		}
	})
	return Reply{Form: Int, Int: 1}
}

// CopyOptions parses the options of COPY source destination [DB n] [REPLACE], or returns an error text. db is -1 if no
// database is given.
func CopyOptions(args [][]byte) (replace bool, db int, errText string) {
	db = -1
	for rest := args[2:]; len(rest) > 0; rest = rest[1:] {
		switch {
		case Is(rest[0], "replace"):
			replace = true
		case Is(rest[0], "db") && len(rest) > 1:
			n, ok := ParseInt(rest[1])
			switch {
			case !ok:
				return false, 0, errNotInteger
			case n < 0 || n >= ring.Databases:
				return false, 0, errDBIndex
			}
			db, rest = int(n), rest[1:]
		default:
			return false, 0, errSyntax
		}
	}
	return replace, db, ""
}

// lacksSource returns an error reply if the first of two keys does not exist, or if either is unavailable.
func (s *Space) lacksSource(keys [][]byte) (refusal *Reply) {
	switch {
	case !s.Has(keys[0], keys[1]):
		return &Reply{Form: Error, Err: s.lack()}
	case s.free(keys[0]):
		return &Reply{Form: Error, Err: errNoSuchKey}
	}
	return nil
}

func (s *Space) contents(key []byte) (values []causal.Version) {
	s.On(key, func(c *Call) { values = c.contents() })
	return values
}

// free reports whether a key does not exist.
func (s *Space) free(key []byte) (is bool) {
	s.On(key, func(c *Call) { is = c.shown() == nil })
	return is
}

// contents returns the live versions of the row in write order, or nil if the key does not exist. Increments become
// part of the strings, and the TTLs of hash fields become part of their values.
func (c *Call) contents() []causal.Version {
	shown := c.shown()
	if shown == nil {
		return nil
	}
	kind := shown.Kind
	c.flat()
	values := make([]causal.Version, 0, len(c.Row.Versions))
	var others []causal.Version
	for _, v := range causal.FoldFieldTTLs(c.Row.Versions, c.Now) {
		if !v.Kind.Element() {
			others = append(others, v)
		} else if v.Live(c.Now) {
			values = append(values, v)
		}
	}
	values = append(values, plainStrings(causal.Row{Versions: others}, c.Now)...)
	return withKindLast(byHLC(values), kind)
}

// overwriteWith overwrites the key with the contents of another key.
func (c *Call) overwriteWith(values []causal.Version, event string) {
	c.overwrite(values)
	c.event(GenericEvents, event)
}

// overwrite replaces all versions that the coordinator holds with values, which are ordered from oldest to newest. They
// get new timestamps. With their old ones, they would lose to earlier concurrent writes and TTLs of this key.
func (c *Call) overwrite(values []causal.Version) {
	fresh := make([]causal.Version, 0, len(values)+2)
	c.Dots = causal.ReserveDots(c.Dots, len(values))
	if slices.ContainsFunc(c.Row.Versions, func(v causal.Version) bool { return v.Counts() }) {
		t := c.version(causal.KindTombstone)
		c.over(&t, c.Row.Versions)
		fresh = append(fresh, t)
	}
	for i := range values {
		v := c.version(values[i].Kind)
		v.Payload, v.Expiry = values[i].Payload, values[i].Expiry
		fresh = append(fresh, v)
	}
	expiry := carriedTTL(values)
	if expiry == 0 || !opensTTL(c) {
		c.compose(nil, fresh)
	} else {
		c.compose(nil, append(fresh, c.collectionTTLVersion(expiry)))
		c.After.ApplyNewestTTL()
	}
	c.Replaces = true
}

func (c *Call) claimAs(values []causal.Version, event string) {
	c.overwriteWith(values, event)
	c.Conditional = true
}

func leave(c *Call) {
	c.remove()
	c.event(GenericEvents, "rename_from")
}
