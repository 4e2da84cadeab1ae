package resp

import (
	"strings"

	"shoal/internal/types"
)

func scriptingCommands() []*Command {
	return []*Command{
		{Name: "script", Arity: -2, Subcommands: []*Command{
			{Name: "load", Arity: 3, Flags: FlagNoscript | FlagStale, Run: runScriptLoad},
			{Name: "exists", Arity: -3, Flags: FlagNoscript, Run: runScriptExists},
			{Name: "flush", Arity: -2, Flags: FlagNoscript, Run: runScriptFlush},
			{Name: "kill", Arity: 2, Flags: FlagNoscript | FlagAllowBusy, nonBlocking: true,
				Run: killHandler(errBusyScript)},
			{Name: "show", Arity: 3, Flags: FlagNoscript, Run: runScriptShow},
			{Name: "debug", Arity: 3, Flags: FlagNoscript, Run: runScriptDebug, nonBlocking: true},
		}},
	}
}

func runScriptLoad(s *Server, c *Conn, args [][]byte, w *Writer) {
	p, err := s.opts.Scripts.Load(args[2])
	if err != nil {
		w.Error("ERR " + err.Error())
		return
	}
	c.outsideLoop(func() { s.opts.ScriptPeers.LearnScript(p.Text) })
	w.BulkString(p.SHA)
}

func runScriptExists(s *Server, c *Conn, args [][]byte, w *Writer) {
	exists := make([]bool, len(args)-2)
	for i, sha := range args[2:] {
		exists[i] = scriptExists(s, c, sha)
	}
	writeScriptsExist(w, exists)
}

func scriptExists(s *Server, c *Conn, sha []byte) bool {
	_, err := findScript(s, c, sha)
	return err == nil
}

func writeScriptsExist(w *Writer, exists []bool) {
	w.Array(len(exists))
	for _, found := range exists {
		if found {
			w.Int(1)
		} else {
			w.Int(0)
		}
	}
}

func validScriptFlush(args [][]byte) bool {
	return len(args) == 2 || len(args) == 3 && (types.Is(args[2], "sync") || types.Is(args[2], "async"))
}

func runScriptFlush(s *Server, c *Conn, args [][]byte, w *Writer) {
	if !validScriptFlush(args) {
		w.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		return
	}
	s.opts.Scripts.Forget()
	c.outsideLoop(s.opts.ScriptPeers.ForgetScripts)
	w.OK()
}

// runScriptShow replies with a script's text, as SCRIPT SHOW of Valkey does.
func runScriptShow(s *Server, c *Conn, args [][]byte, w *Writer) {
	p, err := findScript(s, c, args[2])
	if err != nil {
		w.Error(types.ErrNoScript)
		return
	}
	w.Bulk(p.Text)
}

func runScriptDebug(_ *Server, _ *Conn, args [][]byte, w *Writer) {
	switch strings.ToLower(string(args[2])) {
	case "no":
		w.OK()
	case "yes", "sync":
		w.Error("ERR there is no debugger for scripts")
	default:
		w.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO")
	}
}
