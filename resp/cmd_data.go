package resp

import (
	"slices"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// dataCommands returns the commands of package types as rows of the command table.
func dataCommands() []*Command {
	var list []*Command
	for _, t := range types.Commands {
		container, sub, found := strings.Cut(t.Name, "|")
		if !found {
			list = append(list, dataCommand(t))
			continue
		}
		if n := len(list); n == 0 || list[n-1].Name != container {
			list = append(list, &Command{Name: container, Arity: -2})
		}
		c, in := dataCommand(t), list[len(list)-1]
		c.Name, in.Subcommands = sub, append(in.Subcommands, c)
	}
	return list
}

func dataCommand(t *types.Command) *Command {
	c := &Command{
		Name: t.Name, Arity: t.Arity, Flags: FlagReadonly,
		FirstKey: t.Keys.First, LastKey: t.Keys.Last, KeyStep: t.Keys.Step,
		Data: t, Help: t.Help,
	}
	if t.Code.Write() {
		c.Flags = FlagWrite
	}
	if t.Across != nil {
		c.Run, c.leavesLoop = runMultiKey, true
		if t.Help.Group == groupScripting {
			c.Run, c.Flags = runEval, c.Flags&FlagReadonly|FlagNoscript|FlagStale|FlagSkipMonitor|FlagNoMandatoryKeys
		}
	}
	if t.Wait != nil {
		c.Run, c.Flags = runBlocking, c.Flags|FlagBlocking
	}
	// The patterns of SORT_RO name keys.
	if t.Keys.Counted != 0 || t.Keys.AfterOptions != "" || t.Keys.Streams || t.Name == "sort_ro" {
		c.Flags |= FlagMovableKeys
	}
	if t.Flags&types.Grows != 0 {
		c.Flags |= FlagDenyOOM
	}
	if slices.Contains(t.Help.ACL, "admin") {
		c.Flags |= FlagAdmin
	}
	if t.Flags&types.Fast != 0 {
		c.Flags |= FlagFast
	}
	return c
}

// writeReply writes the reply of a data command from the results of its operations.
func writeReply(w *Writer, join types.Join, res []wire.Result) {
	if join == types.Single {
		writeResult(w, &res[0])
		return
	}
	t := joinedReply{join: join}
	for i := range res {
		t.add(&res[i])
	}
	t.write(w)
}

func writeResult(w *Writer, r *wire.Result) {
	if r.Status != wire.OK {
		w.Error(errOfResult(r))
		return
	}
	if r.Listing != nil {
		w.Listing(r.Listing)
		return
	}
	switch r.Form {
	case types.OK:
		w.OK()
	case types.Int:
		w.Int(r.Int)
	case types.Bulk:
		w.Bulk(r.Value)
	case types.Simple:
		w.Simple(string(r.Value))
	case types.Raw:
		w.Raw(r.Value)
	case types.Tree:
		w.Tree(r.Value)
	default:
		w.Null()
	}
}

// joinedReply combines the results of a command that runs once per key.
type joinedReply struct {
	join   types.Join
	failed wire.Result
	sum    int64
	list   []listElement
}

// listElement is an element of a reply of the kind types.List.
type listElement struct {
	value []byte
	null  bool
}

// add adds a result. The reply is the first error, except that UNCERTAIN takes precedence: other errors imply that
// nothing was written, and clients retry some of them. The command is not atomic, so its other operations may have been
// applied.
func (t *joinedReply) add(r *wire.Result) {
	switch {
	case r.Status == wire.OK && t.join == types.List:
		t.list = append(t.list, listElement{r.Value, r.Form == types.Null})
	case r.Status == wire.OK:
		t.sum += r.Int
	case t.failed.Status == wire.OK || r.Status == wire.Uncertain && t.failed.Status != wire.Uncertain:
		t.failed = *r
	}
}

func (t *joinedReply) write(w *Writer) {
	switch {
	case t.failed.Status != wire.OK:
		w.Error(errOfResult(&t.failed))
	case t.join == types.List:
		w.Array(len(t.list))
		for _, x := range t.list {
			if x.null {
				w.Null()
			} else {
				w.Bulk(x.value)
			}
		}
	case t.join == types.Sum:
		w.Int(t.sum)
	default:
		w.OK()
	}
}
