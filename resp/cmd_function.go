package resp

import (
	"errors"

	"shoal/internal/catalog"
	"shoal/internal/script"
	"shoal/internal/types"
)

func functionCommands() []*Command {
	return []*Command{
		{Name: "function", Arity: -2, Subcommands: []*Command{
			{Name: "load", Arity: -3, Flags: FlagWrite | FlagDenyOOM | FlagNoscript, Run: runFunctionLoad},
			{Name: "delete", Arity: 3, Flags: FlagWrite | FlagNoscript, Run: runFunctionDelete},
			{Name: "flush", Arity: -2, Flags: FlagWrite | FlagNoscript, Run: runFunctionFlush},
			{Name: "list", Arity: -2, Flags: FlagNoscript, Run: runFunctionList},
			{Name: "dump", Arity: 2, Flags: FlagNoscript, Run: runFunctionDump},
			{Name: "restore", Arity: -3, Flags: FlagWrite | FlagDenyOOM | FlagNoscript, Run: runFunctionRestore},
			{Name: "stats", Arity: 2, Flags: FlagNoscript | FlagAllowBusy, Run: runFunctionStats},
			{Name: "kill", Arity: 2, Flags: FlagNoscript | FlagAllowBusy, nonBlocking: true,
				Run: killHandler(errBusyFunction)},
		}},
	}
}

// changeLibraries applies a change on behalf of the connection's user, on all reachable nodes. If that fails, it writes
// the error and returns false.
func changeLibraries(s *Server, c *Conn, args [][]byte, w *Writer, change func(catalog.Author, int64) error) bool {
	by := authorOf(s, c, args)
	var err error
	c.outsideLoop(func() { err = change(by, s.Now().UnixMilli()) })
	var denied catalog.PolicyDenial
	if errors.As(err, &denied) {
		writeDenial(s, c, denied, w)
	} else if err != nil {
		w.Error(changeErrorText(err))
	}
	return err == nil
}

func runFunctionLoad(s *Server, c *Conn, args [][]byte, w *Writer) {
	replace := false
	for _, arg := range args[2 : len(args)-1] {
		if !types.Is(arg, "replace") {
			w.Error("ERR Unknown option given: " + string(clip(arg, maxErrorArg)))
			return
		}
		replace = true
	}
	if len(args) == 3 && types.Is(args[2], "replace") {
		w.Error("ERR Function code is missing")
		return
	}
	var name string
	load := func(by catalog.Author, now int64) (err error) {
		name, err = s.opts.Libraries.Load(by, args[len(args)-1], replace, now)
		return err
	}
	if changeLibraries(s, c, args, w, load) {
		w.BulkString(name)
	}
}

func runFunctionDelete(s *Server, c *Conn, args [][]byte, w *Writer) {
	remove := func(by catalog.Author, now int64) error { return s.opts.Libraries.Delete(by, string(args[2]), now) }
	if changeLibraries(s, c, args, w, remove) {
		w.OK()
	}
}

func runFunctionFlush(s *Server, c *Conn, args [][]byte, w *Writer) {
	switch {
	case len(args) > 3:
		w.Error(errSubcommandArity("function", args[1]))
		return
	case len(args) == 3 && !types.Is(args[2], "sync") && !types.Is(args[2], "async"):
		w.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
		return
	}
	if changeLibraries(s, c, args, w, s.opts.Libraries.Flush) {
		w.OK()
	}
}

func runFunctionList(s *Server, _ *Conn, args [][]byte, w *Writer) {
	code, pattern := false, []byte(nil)
	for i := 2; i < len(args); i++ {
		switch {
		case !code && types.Is(args[i], "withcode"):
			code = true
		case pattern == nil && types.Is(args[i], "libraryname"):
			i++
			if i == len(args) {
				w.Error("ERR library name argument was not given")
				return
			}
			pattern = args[i]
		default:
			w.Error("ERR Unknown argument " + string(clip(args[i], maxErrorArg)))
			return
		}
	}
	var found []*script.Library
	for _, lib := range s.opts.Libraries.List() {
		if pattern == nil || types.Match(pattern, []byte(lib.Name)) {
			found = append(found, lib)
		}
	}
	w.Array(len(found))
	for _, lib := range found {
		writeLibrary(w, lib, code)
	}
}

func writeLibrary(w *Writer, lib *script.Library, code bool) {
	fields := 3
	if code {
		fields++
	}
	w.Map(fields)
	writeText(w, "library_name", lib.Name)
	writeText(w, "engine", "LUA")
	w.BulkString("functions")
	w.Array(len(lib.Functions))
	for _, f := range lib.Functions {
		w.Map(3)
		writeText(w, "name", f.Name)
		w.BulkString("description")
		if f.Described {
			w.BulkString(f.Description)
		} else {
			w.Null()
		}
		var flags []string
		for i, name := range script.FlagNames {
			if f.Flags&(1<<i) != 0 {
				flags = append(flags, name)
			}
		}
		w.BulkString("flags")
		writeWords(w, "", flags)
	}
	if code {
		writeText(w, "library_code", string(lib.Code))
	}
}

func runFunctionStats(s *Server, c *Conn, _ [][]byte, w *Writer) {
	r, running := oldestScript(s, c)
	libs, functions := s.opts.Libraries.List(), 0
	for _, lib := range libs {
		functions += len(lib.Functions)
	}
	w.Map(2)
	w.BulkString("running_script")
	if !running {
		w.Null()
	} else {
		w.Map(3)
		writeText(w, "name", r.Name)
		w.BulkString("command")
		w.Array(len(r.Command))
		for _, arg := range r.Command {
			w.Bulk(arg)
		}
		writeNumber(w, "duration_ms", int(r.Millis))
	}
	w.BulkString("engines")
	w.Map(1)
	w.BulkString("LUA")
	w.Map(2)
	writeNumber(w, "libraries_count", len(libs))
	writeNumber(w, "functions_count", functions)
}
