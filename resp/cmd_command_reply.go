package resp

import "shoal/internal/types"

func writeCommandInfos(w *Writer, commands []*Command) {
	w.Array(len(commands))
	for _, c := range commands {
		writeCommandInfo(w, c)
	}
}

// writeCommandInfo writes the ten elements with which COMMAND describes a command: name, arity, flags, first key, last
// key, step, ACL categories, tips, key specifications, subcommands.
func writeCommandInfo(w *Writer, c *Command) {
	d := &c.Help
	w.Array(10)
	w.BulkString(c.FullName())
	w.Int(int64(c.Arity))
	writeWords(w, "", c.flagList())
	w.Int(int64(c.FirstKey))
	w.Int(int64(c.LastKey))
	w.Int(int64(c.KeyStep))
	writeWords(w, "@", c.Categories)
	w.Set(len(d.Tips))
	for _, tip := range d.Tips {
		w.BulkString(tip)
	}
	writeKeySpecs(w, c)
	if len(c.Subcommands) == 0 {
		w.Set(0)
		return
	}
	writeCommandInfos(w, c.Subcommands)
}

func writeWords(w *Writer, prefix string, words []string) {
	w.Set(len(words))
	for _, word := range words {
		w.Simple(prefix + word)
	}
}

// writeKeySpecs writes where the keys are: from FirstKey on, to a last one given relative to the first, or to the end;
// and those that are counted.
func writeKeySpecs(w *Writer, c *Command) {
	counted, flags, other := 0, c.Help.KeyFlags, c.Help.OtherKeyFlags
	if c.Data != nil {
		counted = c.Data.Keys.Counted
	}
	switch {
	case c.FirstKey == 0 && counted == 0:
		w.Set(0)
		return
	case c.FirstKey == 0:
		w.Set(1)
	case counted == 0 && (other == nil || c.LastKey == c.FirstKey):
		w.Set(1)
		writeKeyRange(w, flags, c.FirstKey, c.LastKey, c.KeyStep)
		return
	case counted == 0:
		w.Set(2)
		writeKeyRange(w, flags, c.FirstKey, c.FirstKey, c.KeyStep)
		writeKeyRange(w, other, c.FirstKey+1, c.LastKey, c.KeyStep)
		return
	default:
		w.Set(2)
		writeKeyRange(w, flags, c.FirstKey, c.LastKey, c.KeyStep)
		flags = other
	}
	writeKeySpec(w, flags, counted, "keynum")
	w.Map(3)
	writeNumber(w, "keynumidx", 0)
	writeNumber(w, "firstkey", 1)
	writeNumber(w, "keystep", 1+c.Data.Keys.CountedValues)
}

func writeKeyRange(w *Writer, flags []string, first, last, step int) {
	if last > 0 {
		last -= first
	}
	writeKeySpec(w, flags, first, "range")
	w.Map(3)
	writeNumber(w, "lastkey", last)
	writeNumber(w, "keystep", step)
	writeNumber(w, "limit", 0)
}

// writeKeySpec writes a key specification up to the map with the parameters of its search for keys.
func writeKeySpec(w *Writer, flags []string, index int, find string) {
	w.Map(3)
	w.BulkString("flags")
	writeWords(w, "", flags)
	w.BulkString("begin_search")
	w.Map(2)
	w.BulkString("type")
	w.BulkString("index")
	w.BulkString("spec")
	w.Map(1)
	writeNumber(w, "index", index)
	w.BulkString("find_keys")
	w.Map(2)
	w.BulkString("type")
	w.BulkString(find)
	w.BulkString("spec")
}

func writeNumber(w *Writer, name string, n int) {
	w.BulkString(name)
	w.Int(int64(n))
}

func writeText(w *Writer, name, value string) {
	w.BulkString(name)
	w.BulkString(value)
}

// writeCommandDocs writes a map from full name to documentation.
func writeCommandDocs(w *Writer, commands []*Command) {
	w.Map(len(commands))
	for _, c := range commands {
		w.BulkString(c.FullName())
		writeCommandDoc(w, c)
	}
}

func writeCommandDoc(w *Writer, c *Command) {
	args := c.Help.Args
	n := 4
	if len(args) > 0 {
		n++
	}
	if len(c.Subcommands) > 0 {
		n++
	}
	w.Map(n)
	writeText(w, "summary", c.Help.Summary)
	writeText(w, "since", c.Help.Since)
	writeText(w, "group", c.Help.Group)
	writeText(w, "complexity", c.Help.Complexity)
	if len(args) > 0 {
		writeArguments(w, args)
	}
	if len(c.Subcommands) > 0 {
		w.BulkString("subcommands")
		writeCommandDocs(w, c.Subcommands)
	}
}

func writeArguments(w *Writer, args []types.Argument) {
	w.BulkString("arguments")
	w.Array(len(args))
	for _, a := range args {
		writeArgument(w, a)
	}
}

func writeArgument(w *Writer, a types.Argument) {
	n := 2
	for _, has := range []bool{a.Kind == "key", a.Token != "", len(a.Flags) > 0, len(a.Args) > 0} {
		if has {
			n++
		}
	}
	w.Map(n)
	writeText(w, "name", a.Name)
	writeText(w, "type", a.Kind)
	if a.Kind == "key" {
		writeNumber(w, "key_spec_index", 0)
	}
	if a.Token != "" {
		writeText(w, "token", a.Token)
	}
	if len(a.Flags) > 0 {
		w.BulkString("flags")
		writeWords(w, "", a.Flags)
	}
	if len(a.Args) > 0 {
		writeArguments(w, a.Args)
	}
}
