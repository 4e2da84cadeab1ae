package strongsim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// operation is what a client wants done atomically: one command, or a group of them.
type operation struct {
	id, batch, db int
	commands      [][]string
	watches       bool       // it begins with WATCH of watchedKey
	watched       *watch     // it does nothing if watchedKey has changed since then
	merging       bool       // it belongs to the merging database
	subject       *increment // the merging write that it makes or reads

	began, ended moment
	stored       int64  // the order of the moment at which its value first reached a store; 0: never
	storedIn     uint64 // the generation that applied it then; 0: a recovery did
	status       wire.Status
	reply        string // as the model writes it
	mark         []byte // the reply to WATCH
}

// watch is what a client knows about watchedKey after WATCH and GET.
type watch struct {
	mark  []byte
	value string
}

// moment is a point of a run. order distinguishes those of one millisecond.
type moment struct{ time, order int64 }

func (op *operation) String() string {
	return fmt.Sprintf("op %d %.30q: status %d %q", op.id, op.commands[:min(3, len(op.commands))], op.status, op.reply)
}

// answered reports whether the operation has run, and has a reply.
func (op *operation) answered() bool { return op.status == wire.OK || op.status == wire.Failed }

func (op *operation) hasValue() bool {
	value := valueOf(op.id)
	return slices.ContainsFunc(op.commands[0], func(word string) bool { return strings.HasPrefix(word, value) })
}

// onAllKeys reports whether the operation works on the whole database.
func (op *operation) onAllKeys() bool {
	return len(op.commands[0]) == 1 || op.commands[0][1] == listScript
}

func (op *operation) touches(key string) bool {
	return op.onAllKeys() ||
		slices.ContainsFunc(op.commands, func(words []string) bool { return slices.Contains(words, key) })
}

// encode returns the operation as package resp would pass it on.
func (op *operation) encode(db int) wire.Op {
	slot := ring.SlotOfDatabase(db)
	switch op.commands[0][0] {
	case "flushdb":
		return wire.Op{Code: wire.OpFlushDatabase, Slot: slot}
	case "dbsize":
		return wire.Op{Code: wire.OpCountDatabase, Slot: slot}
	case "scan":
		return wire.ListDatabase(db, 0, 1000)
	}
	var out wire.Op
	var group types.Group
	if op.watches {
		group.Add(types.Watch, ring.InDatabase(db, []byte(watchedKey)), nil)
	} else if op.watched != nil {
		group.Unless(ring.InDatabase(db, []byte(watchedKey)), bytes.Clone(op.watched.mark))
	}
	for _, words := range op.commands {
		out.Code, out.Key, out.Args = encodeCommand(db, words)
		group.Add(out.Code, out.Key, out.Args)
	}
	if op.grouped() {
		out.Code, out.Args = group.Code, group.Args
	}
	out.Slot = ring.SlotOf(out.Key)
	return out
}

func (op *operation) grouped() bool { return len(op.commands) > 1 || op.watches || op.watched != nil }

func encodeCommand(db int, words []string) (code types.Code, key []byte, args [][]byte) {
	call := make([][]byte, len(words))
	for i, word := range words {
		call[i] = []byte(word)
	}
	cmd := types.Named(words[0]).Command().For(call)
	key, args = call[1], call[2:]
	if cmd.Across != nil {
		key, args = cmd.Keys.Of(call)[0], call[1:]
	}
	return cmd.Code, ring.InDatabase(db, key), args
}

// decode sets the status and the reply.
func (op *operation) decode(r wire.Result) {
	op.status = r.Status
	switch {
	case !op.answered():
		op.reply = r.Err
	case !op.grouped() || r.Status == wire.Failed || r.Form == types.Null:
		op.reply = replyText(op.commands[0], r)
	default:
		if op.watches {
			op.mark = bytes.Clone(r.CutReply().Value)
		}
		replies := make([]string, len(op.commands))
		for i, words := range op.commands {
			replies[i] = replyText(words, r.CutReply())
		}
		op.reply = strings.Join(replies, "; ")
	}
}

// replyText returns the result of a command as the model writes it.
func replyText(command []string, r wire.Result) string {
	if r.Status == wire.Failed {
		prefix, _, _ := strings.Cut(r.Err, " ")
		return "-" + prefix
	}
	words := replyWords(r)
	switch command[0] {
	case "dbsize":
		keys, _, _ := r.DatabaseSize()
		return decimal(keys)
	case "scan":
		page, _ := r.Page()
		words = nil
		for _, k := range page.Keys {
			_, name := ring.DatabaseOf(k.Name)
			words = append(words, string(name))
		}
		slices.Sort(words)
	case "blpop": // without the key
		words = words[len(words)-1:]
	case "xadd", "xrange":
		words = slices.DeleteFunc(words, func(word string) bool { return strings.Contains(word, "-") })
	case "hpexpireat": // 2 means that the deadline has passed, which the model decides later
		return cmp.Or(map[string]string{"2": "1"}[words[0]], words[0])
	}
	return strings.Join(words, " ")
}

// replyWords returns the values in a reply. None of them has a line break, or begins with * or $.
func replyWords(r wire.Result) (words []string) {
	switch r.Form {
	case types.Null:
		return []string{null}
	case types.OK:
		return []string{"OK"}
	case types.Int:
		return []string{decimal(r.Int)}
	case types.Bulk, types.Simple:
		return []string{string(r.Value)}
	case types.Tree:
		r.Value = types.AppendTree(nil, r.Value, 2)
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(string(r.Value), "\r\n"), "\r\n") {
		if line == "$-1" || line == "*-1" {
			words = append(words, null)
		} else if !strings.HasPrefix(line, "*") && !strings.HasPrefix(line, "$") {
			words = append(words, strings.TrimPrefix(line, ":"))
		}
	}
	return words
}
