package resp

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Databases 1 to 15 occupy one slot each, so a command on several of their keys is one operation (see ring.InDatabase).
// An operation is routed by the stored key, but its arguments name keys as the client does (see types.Space). So only
// replies that list keys need translating.

// usesReservedKey reports whether a command in database 0 names a key that has the stored prefix of another database.
func usesReservedKey(db int, cmd *Command, args [][]byte) bool {
	switch {
	case db != 0 || cmd.FirstKey == 0 && cmd.Data == nil:
		return false
	case cmd.Run == nil && cmd.Data.Join == types.Single:
		return isReservedKey(args[cmd.FirstKey])
	}
	return slices.ContainsFunc(args, isReservedKey) && slices.ContainsFunc(cmd.keysOf(args), isReservedKey)
}

func isReservedKey(key []byte) bool {
	if len(key) < 2 || key[0] != '{' || key[1] != 0xff {
		return false
	}
	db, _ := ring.DatabaseOf(key)
	return db != 0
}

// parseDB parses a database number.
func parseDB(arg []byte) (db int, errText string) {
	n, ok := types.ParseInt(arg)
	switch {
	case !ok:
		return 0, errNotInteger
	case n < 0 || n >= ring.Databases:
		return 0, errDBIndex
	}
	return int(n), ""
}

func runSelect(_ *Server, c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[1])
	if errText != "" {
		w.Error(errText)
		return
	}
	c.db.Store(int32(db))
	w.OK()
}

// runMove is MOVE key db.
func runMove(_ *Server, c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[2])
	if errText == "" && db == c.DB() {
		errText = errSameObject
	}
	if errText == "" && db == 0 && isReservedKey(args[1]) {
		errText = types.ErrForeignKey
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	r := transferValue(c, transfer{
		from: c.storedKey(args[1]), to: ring.InDatabase(db, args[1]),
		removeEvent: "gmove_from", storeEvent: "gmove_to", onlyIfAbsent: true,
	})
	if r.Err == errNoSuchKey {
		r = wire.Result{Form: types.Int}
	}
	writeResult(w, &r)
}

// runAtomically runs a command such as MSET, whose keys are all in one slot, as one operation.
func runAtomically(c *Conn, cmd *Command, args [][]byte, w *Writer) {
	session := c.session()
	p, errText := session.Plan(cmd.Data, args)
	if errText != "" {
		w.Error(errText)
		return
	}
	writeGroupReply(w, cmd.Data.Join, c.execOne(session.Atomic(&p)), p.Len())
}

// writeGroupReply writes the reply of a command whose steps ran as one operation.
func writeGroupReply(w *Writer, join types.Join, all wire.Result, steps int) {
	t := joinedReply{join: join}
	for range steps {
		one := all.CutReply()
		t.add(&one)
	}
	t.write(w)
}

// isAtomicInDatabase reports whether a command such as MSET names several keys in a merging database other than 0, and
// is small enough for runAtomically.
func isAtomicInDatabase(db int, cmd *Command, args [][]byte) bool {
	return db != 0 && hasSeveralSteps(cmd, args) && len(args) < maxTransactionArgs
}

// hasSeveralSteps reports whether a command that runs once per key names more than one.
func hasSeveralSteps(cmd *Command, args [][]byte) bool {
	return cmd.Data.Join != types.Single && len(args) > cmd.FirstKey+cmd.KeyStep
}
