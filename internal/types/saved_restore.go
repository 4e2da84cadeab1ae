package types

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

var savedCommands = []*Command{
	{Name: "vrestore", Code: 460 | Writes, Arity: -3, Flags: Grows, Keys: oneKey, Run: restoreSaved,
		Variant: heavyRestoreVariant, Help: Help{
			Summary: "Creates a key with its siblings and TTLs from a row of a snapshot", Since: "0.3.0",
			Group: groupSiblings, Complexity: perByte, ACL: []string{"keyspace", "dangerous"}, KeyFlags: keyOverwrite,
			Args: []Argument{argKey, text("saved-row"), optional(Token("replace", "REPLACE"))}}},
}

// heavyRestoreCommand is VRESTORE of a heavy collection, which runs outside the coordinator's tick, as RENAME does.
var heavyRestoreCommand = &Command{
	Name: "vrestore", Code: 461 | Writes, Arity: -3, Flags: Grows, Keys: oneKey, Across: restoreHeavy,
}

const (
	errRestoreLevel    = "ERR VRESTORE needs feature level 3: finish upgrading all nodes first"
	errRestoreSiblings = "ERR the row has siblings, which a strong database cannot hold: use shoal restore, which " +
		"keeps the value that reads show"
)

func heavyRestoreVariant(call [][]byte) *Command {
	if len(call) < 3 || len(call[2]) == 0 || call[2][0] != savedFormat {
		return nil
	}
	row := call[2]
	if n, _ := binary.Uvarint(row[1:]); n >= causal.DefaultHeavyFrom || n > 1 && len(row) >= causal.HeavyBytes {
		return heavyRestoreCommand
	}
	return nil
}

func restoreHeavy(s *Space, args [][]byte) Reply {
	if s.Hurried {
		return replyTooLong
	}
	return s.On(args[0], func(c *Call) {
		c.Args = args[1:]
		restoreSaved(c)
	})
}

// restoreSaved is VRESTORE key row [REPLACE]. It writes the versions under new dots: their old ones would be dropped as
// late messages by the cluster that they came from. Without REPLACE it is a conditional write, like RESTORE.
func restoreSaved(c *Call) {
	replace := len(c.Args) > 1
	switch {
	case len(c.Args) > 2 || replace && !Is(c.Args[1], "replace"):
		c.fail(errSyntax)
		return
	case c.Rules.Level < ring.Level3:
		c.fail(errRestoreLevel)
		return
	case !replace && c.shown() != nil:
		c.fail(errBusyKey)
		return
	}
	values, err := loadRow(c.Args[0])
	if err != nil {
		c.fail("ERR " + err.Error())
		return
	}
	if c.Rules.Strong && hasSiblings(values) {
		c.fail(errRestoreSiblings)
		return
	}
	values = slices.DeleteFunc(values, func(v causal.Version) bool {
		if v.HasFieldTTL() && v.OwnFieldDeadline() <= c.Now {
			return true
		}
		return !v.Live(c.Now)
	})
	storeRestored(c, values, replace)
}

// hasSiblings reports whether CollapseSaved would change the versions of a saved row.
func hasSiblings(versions []causal.Version) bool {
	kind := versions[len(versions)-1].Kind
	return len(versions) > 1 && (!kind.Element() || hiddenVersions(versions, kind) > 0)
}
