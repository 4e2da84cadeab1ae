package script

import (
	"regexp"

	"shoal/internal/types"
	"shoal/ring"
)

// An atomic script lists the keys of its own slot. That is a whole database, except in database 0.

const (
	errOtherDatabase = "ERR a script cannot use the keys of another database: send SELECT before the script"
	errSpreadKeys    = "ERR the keys of database 0 are on many nodes, so an atomic script cannot list them: list " +
		"them before any command but DEL, put the script's hash tag in the pattern, or use one of databases 1 to 15"
)

const (
	// maxScanPages bounds how many pages of deleted keys one SCAN skips, when it has made progress. Each page is twice
	// as long as the previous one, up to the store's limit.
	maxScanPages = 10
	// randomKeyChoices is among how many consecutive keys RANDOMKEY chooses, which evens out the gaps between them.
	randomKeyChoices = 16
)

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

// checkScope returns an error unless all keys that match a scan are in the script's slot.
func (c *Commands) checkScope(scan *types.KeyScan) (errText string) {
	db := c.Keys.Database()
	switch slot, ok := scan.Slot(db); {
	case ok && slot == c.Keys.Slot():
		return ""
	case db == 0:
		return errSpreadKeys
	}
	return errOtherDatabase
}

func (c *Commands) scan(command [][]byte) types.Reply {
	scan, errText := types.ParseKeyScan(command[1:])
	if errText == "" {
		errText = c.checkScope(&scan)
	}
	if errText != "" {
		return refuse(errText)
	}
	var found []types.ListedKey
	from := max(scan.From, ring.CursorAt(c.Keys.Slot()))
	next := from
	for pages, rows := 1, scan.Limit(); next < ring.CursorEnd; pages, rows = pages+1, min(2*rows, types.MaxScanCount) {
		page, errText := c.Keys.ListKeys(next, rows)
		if errText != "" {
			return refuse(errText)
		}
		found, next = append(found, page.Keys...), page.Next
		stop := next
		if len(found) > scan.Limit() {
			stop = found[scan.Limit()].At
		}
		if end := types.RoundCursor(stop); stop < ring.CursorEnd && end > from &&
			(len(found) >= scan.Limit() || pages >= maxScanPages) {
			next = end
			break
		}
	}
	var names [][]byte
	for _, k := range found {
		if k.At < next && scan.MatchesName(k.Name) && scan.MatchesType(types.NameOf(k.Kind)) {
			names = append(names, nonNil(k.Name))
		}
	}
	return types.ScanReply(next%ring.CursorEnd, names)
}

// nonNil distinguishes the empty key from null.
func nonNil(key []byte) []byte {
	if key == nil {
		return []byte{}
	}
	return key
}

// eachPage passes the keys of the script's slot to visit, a page at a time from a cursor on, until visit returns false.
// It returns an error text or "".
func (c *Commands) eachPage(from ring.Cursor, limit int, visit func(keys []types.ListedKey) bool) string {
	for from < ring.CursorEnd {
		if err := c.Check(); err != nil {
			return errText(err)
		}
		page, errText := c.Keys.ListKeys(from, limit)
		if errText != "" || !visit(page.Keys) {
			return errText
		}
		from = page.Next
	}
	return ""
}

func (c *Commands) keys(command [][]byte) types.Reply {
	scan := types.KeyScan{Pattern: nonNil(command[1])}
	if errText := c.checkScope(&scan); errText != "" {
		return refuse(errText)
	}
	var names [][]byte
	size := 0
	if errText := c.eachPage(0, types.MaxScanCount, func(keys []types.ListedKey) bool {
		for _, k := range keys {
			if scan.MatchesName(k.Name) {
				names, size = append(names, nonNil(k.Name)), size+len(k.Name)
			}
		}
		return size <= types.MaxReply // otherwise BulkList fails
	}); errText != "" {
		return refuse(errText)
	}
	return types.BulkList(names)
}

func (c *Commands) dbSize([][]byte) types.Reply {
	if errText := c.checkScope(&types.KeyScan{}); errText != "" {
		return refuse(errText)
	}
	n, errText := c.Keys.CountKeys()
	if errText != "" {
		return refuse(errText)
	}
	return types.Reply{Form: types.Int, Int: n}
}

// random returns the next 32 bits of a linear congruential generator.
func (c *Commands) random() uint64 {
	c.Seed = c.Seed*6364136223846793005 + 1442695040888963407
	return c.Seed >> 32
}

// randomKey chooses among the keys that follow a random cursor, wrapping around at the end of the slot.
func (c *Commands) randomKey([][]byte) types.Reply {
	if errText := c.checkScope(&types.KeyScan{}); errText != "" {
		return refuse(errText)
	}
	var choices []types.ListedKey
	collect := func(keys []types.ListedKey) bool {
		choices = append(choices, keys...)
		return len(choices) == 0
	}
	start := ring.CursorAt(c.Keys.Slot()) + ring.Cursor(ring.Cursor(c.random()<<32|c.random()).Hash())
	errText := c.eachPage(start, randomKeyChoices, collect)
	if errText == "" && len(choices) == 0 {
		errText = c.eachPage(0, randomKeyChoices, collect)
	}
	switch {
	case errText != "":
		return refuse(errText)
	case len(choices) == 0:
		return types.Reply{}
	}
	return types.Reply{Form: types.Bulk, Value: choices[c.random()%uint64(len(choices))].Name}
}

func (c *Commands) flushDB(command [][]byte) types.Reply {
	if len(command) > 2 || len(command) == 2 && !types.Is(command[1], "async") && !types.Is(command[1], "sync") {
		return refuse(errSyntax)
	}
	if errText := c.checkScope(&types.KeyScan{}); errText != "" {
		return refuse(errText)
	}
	reply := types.Reply{Form: types.OK}
	c.wrote, c.token = true, nil
	if errText := c.eachPage(0, types.MaxScanCount, func(keys []types.ListedKey) bool {
		for i := 0; i < len(keys) && reply.Form == types.OK; i++ {
			reply = c.Keys.Drop(keys[i].Name)
		}
		return reply.Form == types.OK
	}); errText != "" {
		return refuse(errText)
	}
	return reply
}
