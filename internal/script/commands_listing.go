package script

import (
	"regexp"

	"shoal/internal/types"
	"shoal/ring"
)

// An atomic script lists the keys of its Space. That is a whole database, except in a merging database 0.

const errOtherDatabase = "ERR a script cannot use the keys of another database: send SELECT before the script"

var listingName = regexp.MustCompile(`(?i)(['"]|\[\[)(scan|keys|dbsize|randomkey|flushdb|flushall)(['"]|\]\])`)

// mentionsListing reports whether a script's text contains the name of a command on a whole database as a string.
func mentionsListing(text []byte) bool { return listingName.Match(text) }

// Listing reports whether a command applies to a whole database. If so, and if all the keys that it can find are in one
// slot of database 0, it also returns that slot.
func (c *Commands) Listing(command [][]byte) (lists bool, slot ring.Slot, oneSlot bool) {
	if command = c.builtin(command); command == nil {
		return false, 0, false
	}
	name := string(lower(nil, command[0]))
	cmd, ok := keyless[name]
	if !ok || cmd.scope != scopeDatabase || !rightArity(cmd.arity, len(command)) {
		return false, 0, false
	}
	var scan types.KeyScan
	switch name {
	case "keys":
		scan.Pattern = command[1]
	case "scan":
		scan, _ = types.ParseKeyScan(command[1:])
	}
	slot, oneSlot = scan.Slot(0)
	return true, slot, oneSlot
}

// list runs a command on the whole database.
func (c *Commands) list(command [][]byte) types.Reply {
	if c.elsewhere {
		return refuse(errOtherDatabase)
	}
	l := types.KeyLister{Space: c.Keys, Seed: c.Seed, Stop: func() string {
		if err := c.Check(); err != nil {
			return errText(err)
		}
		return ""
	}}
	reply := l.Run(command)
	c.Seed = l.Seed
	if l.Flushed {
		c.wrote, c.tokens = true, nil
	}
	return reply
}
