package rewrite

import (
	"bytes"
	"slices"
	"strconv"

	"shoal/internal/types"
	"shoal/ring"
)

const adviceOneSlot = ", which database 0 of shoal does not allow: import into one of databases 1 to 15 with --db 0=1"

// acrossSlots translates a command that uses several slots of database 0.
func (t *Translator) acrossSlots(cmd *types.Command, args, keys [][]byte) (Action, error) {
	switch cmd.Name {
	case "rename":
		return t.copyKey(0, args, args[2], nil, write(0, "DEL", args[1]))
	case "rpoplpush":
		return moveElement(args[1], args[2], false, true), nil
	case "lmove":
		return moveElement(args[1], args[2], types.Is(args[3], "left"), types.Is(args[4], "left")), nil
	case "sunionstore", "sinterstore", "sdiffstore", "zunionstore", "zinterstore", "zdiffstore", "zrangestore",
		"geosearchstore":
		return t.store(args, 1, keys[1:]), nil
	case "bitop":
		return t.store(args, 2, keys[1:]), nil
	case "pfmerge":
		return t.mergeHyperLogLogs(keys[0], keys[1:]), nil
	case "georadius", "georadiusbymember":
		return Action{Barrier: inPlace(args, keys[len(keys)-1], keys[:1])}, nil
	case "sort":
		if len(keys) == 1 {
			return Action{}, nil
		}
		// A pattern may name the destination. Of several STORE options, the last one counts.
		args = append(slices.Clip(args), []byte("STORE"), keys[1])
		return t.store(args, len(args)-1, keys), nil
	}
	return refuse(args, "its keys are in several slots"+adviceOneSlot)
}

// inPlace is the barrier of a command that replaces its destination without reading it.
func inPlace(args [][]byte, destination []byte, sources [][]byte) *Barrier {
	return &Barrier{Query: args, Sources: sources, Key: destination, Then: func([]byte) []Write { return nil }}
}

// store translates a command that replaces the key args[at] and replies with the size of the result. If that key is
// also a source, running the command again would change the result, so it is computed under another name.
func (t *Translator) store(args [][]byte, at int, sources [][]byte) Action {
	destination := args[at]
	if !slices.ContainsFunc(sources, func(key []byte) bool { return bytes.Equal(key, destination) }) {
		return Action{Barrier: inPlace(args, destination, sources)}
	}
	query := slices.Clone(args)
	query[at] = t.Names.scratch(PlaceOf(0, destination))
	return Action{Barrier: &Barrier{Query: query, Sources: sources, Key: destination, Then: func(size []byte) []Write {
		if string(size) == "0" {
			return []Write{write(0, "DEL", destination)}
		}
		return []Write{{Key: destination, Args: words("RENAME", query[at], destination)}}
	}}}
}

// mergeHyperLogLogs copies the sources of a PFMERGE into the slot of its destination, and merges the copies there.
func (t *Translator) mergeHyperLogLogs(destination []byte, sources [][]byte) Action {
	var copies [][]byte
	var commands [][][]byte
	for i, source := range sources {
		name := strconv.AppendInt(t.Names.scratch(PlaceOf(0, destination)), int64(i), 10)
		copies = append(copies, name)
		commands = append(commands, words("COPY", source, name, []byte("REPLACE")))
	}
	last := len(commands) - 1
	barrier := &Barrier{Prepare: commands[:last], Query: commands[last], Sources: sources, Key: destination}
	barrier.Then = func([]byte) []Write {
		return []Write{write(0, "PFMERGE", destination, copies...), write(0, "DEL", copies[0], copies[1:]...)}
	}
	return Action{Barrier: barrier}
}

// copyKey copies args[1] to a key of the source database to, or of the same database if that is nil. The given writes
// follow.
func (t *Translator) copyKey(db int, args [][]byte, destination, to []byte, then ...Write) (Action, error) {
	into := db
	if to != nil {
		source, ok := database(to)
		if !ok {
			return refuse(args, "the database number is invalid")
		}
		if into = t.Map(source); into >= ring.Databases {
			a, err := t.skipDatabase(args, source)
			a.Writes = then
			return a, err
		}
	}
	query := write(db, "COPY", args[1], destination, []byte("REPLACE"))
	if t.Layout.PlaceOf(db, args[1]) == t.Layout.PlaceOf(into, destination) {
		return only(append([]Write{query}, then...)...)
	}
	if into != db {
		query.Args = append(query.Args, []byte("DB"), strconv.AppendInt(nil, int64(into), 10))
	}
	barrier := &Barrier{From: db, Query: query.Args, Sources: args[1:2], DB: into, Key: destination}
	barrier.Then = func(copied []byte) []Write {
		if string(copied) == "0" { // the import has left the source out
			return []Write{write(into, "DEL", destination)}
		}
		return nil
	}
	return Action{Barrier: barrier, Writes: then}, nil
}

// moveElement translates LMOVE into a read of the element, a push and a pop.
func moveElement(source, destination []byte, fromLeft, toLeft bool) Action {
	index, pop, push := "-1", "RPOP", "RPUSH"
	if fromLeft {
		index, pop = "0", "LPOP"
	}
	if toLeft {
		push = "LPUSH"
	}
	barrier := &Barrier{Query: words("LINDEX", source, []byte(index)), Sources: [][]byte{source}, Key: destination}
	barrier.Then = func(element []byte) []Write {
		if element == nil {
			return nil
		}
		return []Write{write(0, push, destination, element)}
	}
	return Action{Barrier: barrier, Writes: []Write{write(0, pop, source)}}
}
