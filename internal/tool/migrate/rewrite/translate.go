package rewrite

import (
	"fmt"
	"slices"
	"strings"

	"shoal/internal/types"
	"shoal/ring"
)

// Translator turns the commands of one stream into actions.
//
// A server logs a command only if it has changed something. So the command's conditions have held, and are dropped:
// SET NX becomes SET, which needs no vote of the owners.
type Translator struct {
	Names   Names
	Layout  Layout
	Map     func(source int) (target int) // no two databases may have the same target
	Selects func(key []byte) bool         // whether a key is imported; nil: all are
	Skip    []Class
	Alone   bool // no other shard's stream is applied meanwhile, so keys may migrate
	DB      int  // the selected source database
}

// ReasonSlotsMove is why the import of a Redis Cluster cannot continue.
const ReasonSlotsMove = "slots are moving between the shards of the source, whose streams have no common order"

const reasonProducers = "shoal does not track idempotent producers"

// table holds shoal's data commands by name.
var table = func() map[string]*types.Command {
	byName := map[string]*types.Command{}
	for _, cmd := range types.Commands {
		byName[cmd.Name] = cmd
	}
	return byName
}()

// IsWrite reports whether Redis regards a command as a write, and whether that write may block. The name is in lower
// case, and that of a subcommand is written as "xgroup|create".
func IsWrite(name string) (writes, blocks bool) {
	switch name {
	case "move", "swapdb", "flushall", "flushdb",
		"function|load", "function|delete", "function|flush", "function|restore":
		return true, false
	case "eval", "evalsha", "fcall": // the commands that they call may write
		return false, false
	}
	cmd := table[name]
	writes = cmd != nil && cmd.Code.Write()
	return writes, writes && cmd.Wait != nil
}

// lookUp returns the data command of a call with a valid number of arguments, or nil.
func lookUp(name string, args [][]byte) *types.Command {
	if name == "xgroup" && len(args) > 1 {
		name += "|" + strings.ToLower(string(args[1]))
	}
	cmd := table[name]
	if cmd == nil || cmd.Arity > 0 && len(args) != cmd.Arity || len(args) < -cmd.Arity {
		return nil
	}
	return cmd
}

// firstKey returns the key to name in an error, or nil.
func firstKey(args [][]byte) []byte {
	name := strings.ToLower(string(args[0]))
	if cmd := lookUp(name, args); cmd != nil {
		if keys := cmd.Keys.Of(args); len(keys) > 0 {
			return keys[0]
		}
	} else if len(args) > 1 && !slices.Contains(keyless, name) {
		return args[1]
	}
	return nil
}

var keyless = []string{"select", "swapdb", "function", "script", "cluster", "trimslots", "sflush", "flushdb"}

// Translate returns the action of the next command, which has at least one argument. An error is a *Refusal. The
// action refers to the memory of args.
func (t *Translator) Translate(args [][]byte) (Action, error) {
	name := strings.ToLower(string(args[0]))
	switch name {
	case "ping", "replconf", "publish", "spublish", "multi", "exec":
		return Action{}, nil
	case "select":
		db, ok := database(args[len(args)-1])
		if !ok {
			return stop(args, "the database number is invalid")
		}
		t.DB = db
		return Action{}, nil
	case "flushall":
		return Action{Flush: &Flush{All: true}}, nil
	case "function", "script":
		if name == "function" && slices.Contains(t.Skip, Functions) {
			return Action{Skipped: Functions}, nil
		}
		return global(name, args)
	case "swapdb":
		return stop(args, "shoal cannot swap databases")
	case "restore-asking":
		if t.Alone {
			return t.Translate(words("RESTORE", args[1:]...))
		}
		return stop(args, ReasonSlotsMove)
	case "cluster", "trimslots", "sflush":
		return stop(args, ReasonSlotsMove)
	}
	if class, reason := classOf(name); class != "" {
		return t.skip(args, class, reason)
	}
	db := t.Map(t.DB)
	if db >= ring.Databases {
		if to, ok := database(otherDatabase(name, args)); ok && t.Map(to) < ring.Databases {
			return refuse(args, fmt.Sprintf("it reads database %d, which is not imported", t.DB))
		}
		return t.skipDatabase(args, t.DB)
	}
	if name == "flushdb" {
		return Action{Flush: &Flush{DB: db}}, nil
	}
	if name == "move" && len(args) == 3 {
		if t.Selects != nil && !t.Selects(args[1]) {
			return Action{}, nil
		}
		return t.copyKey(db, args, args[1], args[2], write(db, "DEL", args[1]))
	}
	cmd := lookUp(name, args)
	if cmd == nil {
		return refuse(args, "shoal does not have this command")
	}
	action, err := t.data(db, cmd, args)
	if err != nil || t.Selects == nil {
		return action, err
	}
	return t.selected(action, cmd, args)
}

// otherDatabase returns the argument of MOVE or COPY that names the destination's database, or nil.
func otherDatabase(name string, args [][]byte) []byte {
	if name == "move" && len(args) == 3 {
		return args[2]
	}
	if name != "copy" || len(args) < 3 {
		return nil
	}
	if at := slices.IndexFunc(args[3:], func(arg []byte) bool { return types.Is(arg, "db") }); at >= 0 {
		return args[min(at+4, len(args)-1)]
	}
	return nil
}

// Reach returns an action that changes at least the keys that a refused command has changed in the source. It must
// not be applied.
func (t *Translator) Reach(args [][]byte) Action {
	db := t.Map(t.DB)
	if db >= ring.Databases || otherDatabase(strings.ToLower(string(args[0])), args) != nil {
		return Action{Flush: &Flush{All: true}}
	}
	return Action{Writes: []Write{{DB: db, Args: args}}}
}

// skip leaves a command out if the user has allowed that, and otherwise refuses it.
func (t *Translator) skip(args [][]byte, class Class, reason string) (Action, error) {
	if slices.Contains(t.Skip, class) {
		return Action{Skipped: class}, nil
	}
	return Action{}, &Refusal{Args: args, Reason: reason, Class: class}
}

func (t *Translator) skipDatabase(args [][]byte, db int) (Action, error) {
	return t.skip(args, ExtraDatabases, fmt.Sprintf("database %d has no target: map it with --db %[1]d=N", db))
}

// classOf returns the class of a command that shoal is known to lack.
func classOf(name string) (_ Class, reason string) {
	switch {
	case strings.Contains(name, "."), name == "vadd", name == "vrem", name == "vsetattr":
		return Modules, "shoal does not support modules"
	case strings.HasPrefix(name, "ar"):
		return Arrays, "shoal does not have the array type"
	case name == "xnack":
		return StreamExtras, "shoal has no pending entries without a consumer"
	case name == "xcfgset", name == "xidmprecord":
		return StreamExtras, reasonProducers
	}
	return "", ""
}

func (t *Translator) data(db int, cmd *types.Command, args [][]byte) (Action, error) {
	switch cmd.Name {
	case "set":
		return only(write(db, "SET", args[1], append(args[2:3:3], expiryOptions(args[3:])...)...))
	case "setnx", "getset":
		return only(write(db, "SET", args[1], args[2]))
	case "hsetnx":
		return only(write(db, "HSET", args[1], args[2:]...))
	case "hgetdel":
		return only(write(db, "HDEL", args[1], args[4:]...))
	case "getdel", "delifeq", "delex":
		return only(write(db, "DEL", args[1]))
	case "del", "unlink":
		var a Action
		for _, key := range args[1:] {
			a.Writes = append(a.Writes, write(db, "DEL", key))
		}
		return a, nil
	case "mset", "msetnx":
		return setAll(db, args, args[1:], nil)
	case "msetex":
		end := 2 + 2*len(cmd.Keys.Of(args))
		return setAll(db, args, args[2:end], expiryOptions(args[end:]))
	case "smove":
		if string(args[1]) == string(args[2]) {
			return Action{}, nil
		}
		return only(write(db, "SADD", args[2], args[3]), write(db, "SREM", args[1], args[3]))
	case "pfcount": // it has only cached the cardinality
		return Action{}, nil
	case "xadd", "xtrim":
		return t.addOrTrim(db, args)
	case "copy":
		return t.copyKey(db, args, args[2], otherDatabase("copy", args))
	case "renamenx":
		cmd, args = table["rename"], words("RENAME", args[1:]...)
	}
	keys := cmd.Keys.Of(args)
	slotted := db == 0 && !t.Layout.Unslotted
	if len(keys) == 0 {
		if slotted {
			return refuse(args, "it declares no keys"+adviceOneSlot)
		}
		return only(Write{DB: db, Args: args})
	}
	elsewhere := func(key []byte) bool { return PlaceOf(db, key) != PlaceOf(db, keys[0]) }
	if slotted && (slices.ContainsFunc(keys[1:], elsewhere) || cmd.Name == "sort") {
		return t.acrossSlots(cmd, args, keys)
	}
	return only(Write{DB: db, Key: keys[0], Args: args})
}

// expiryOptions returns those options of SET or MSETEX that concern the TTL.
func expiryOptions(options [][]byte) (kept [][]byte) {
	for i := 0; i < len(options); i++ {
		switch strings.ToLower(string(options[i])) {
		case "nx", "xx", "get":
		case "ifeq", "ifne", "ifdeq", "ifdne":
			i++
		default:
			kept = append(kept, options[i])
		}
	}
	return kept
}

func setAll(db int, args, pairs, options [][]byte) (a Action, _ error) {
	if len(pairs) == 0 || len(pairs)%2 != 0 {
		return refuse(args, "a key lacks its value")
	}
	for pair := range slices.Chunk(pairs, 2) {
		a.Writes = append(a.Writes, write(db, "SET", pair[0], append(pair[1:], options...)...))
	}
	return a, nil
}

// addOrTrim translates XADD and XTRIM. Redis makes an approximate trim exact, but leaves in its LIMIT, which only a
// replica accepts there.
func (t *Translator) addOrTrim(db int, args [][]byte) (Action, error) {
	var a Action
	kept, rest := slices.Clone(args[:2]), args[2:]
	for options := true; options && len(rest) > 1; {
		n, keep := 1, true
		switch option := strings.ToLower(string(rest[0])); option {
		case "nomkstream", "keepref", "delref", "acked":
		case "maxlen", "minid":
			n = 2
			if string(rest[1]) == "=" || string(rest[1]) == "~" {
				n = 3
			}
		case "limit":
			n, keep = 2, false
		case "idmp", "idmpauto":
			var err error
			if a, err = t.skip(args, StreamExtras, reasonProducers); err != nil {
				return a, err
			}
			n, keep = 2, false
			if option == "idmp" {
				n = 3
			}
		default:
			n, options = 0, false
		}
		n = min(n, len(rest))
		if keep {
			kept = append(kept, rest[:n]...)
		}
		rest = rest[n:]
	}
	a.Writes = []Write{{DB: db, Key: args[1], Args: append(kept, rest...)}}
	return a, nil
}

// global makes a command on function libraries or scripts safe to repeat. The shards of a cluster each send it too.
func global(name string, args [][]byte) (Action, error) {
	if len(args) < 2 {
		return stop(args, "it lacks a subcommand")
	}
	last := args[len(args)-1]
	switch name + " " + strings.ToLower(string(args[1])) {
	case "function load":
		args = words("FUNCTION LOAD REPLACE", last)
	case "function restore":
		if len(args) == 3 || len(args) == 4 && types.Is(last, "append") {
			args = words("FUNCTION RESTORE", args[2], []byte("REPLACE"))
		}
	case "function delete", "function flush", "script load":
	case "script flush":
		return Action{}, nil
	default:
		return stop(args, "shoal does not have this subcommand")
	}
	return Action{Global: args}, nil
}

// Harmless reports whether an error reply to a translated command leaves the target as it should be.
func (t *Translator) Harmless(errText string) bool {
	return errText == "ERR no such key" && len(t.Skip) > 0 // RENAME of a key that was left out
}

func database(arg []byte) (db int, ok bool) {
	n, ok := types.ParseInt(arg)
	return int(n), ok && 0 <= n && n < 1<<31
}

func only(writes ...Write) (Action, error) { return Action{Writes: writes}, nil }

func refuse(args [][]byte, reason string) (Action, error) {
	return Action{}, &Refusal{Args: args, Reason: reason}
}

func stop(args [][]byte, reason string) (Action, error) {
	return Action{}, &Refusal{Args: args, Reason: reason, Fatal: true}
}
