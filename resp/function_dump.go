package resp

import (
	"shoal/internal/catalog"
	"shoal/internal/rdb"
	"shoal/internal/types"
)

// FUNCTION DUMP and RESTORE use Redis's format, so that libraries can move between the two.

func runFunctionDump(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	var codes [][]byte
	for _, lib := range s.opts.Libraries.List() {
		codes = append(codes, lib.Code)
	}
	w.Bulk(rdb.EncodeFunctions(codes))
}

func runFunctionRestore(s *Server, c *Conn, args [][]byte, w *Writer) {
	if len(args) > 4 {
		w.Error(errSubcommandArity("function", args[1]))
		return
	}
	flush, replace := false, false
	if len(args) == 4 {
		flush, replace = types.Is(args[3], "flush"), types.Is(args[3], "replace")
		if !flush && !replace && !types.Is(args[3], "append") {
			w.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
			return
		}
	}
	codes, err := rdb.DecodeFunctions(args[2])
	if err != nil {
		w.Error("ERR " + err.Error())
		return
	}
	restore := func(by catalog.Author, now int64) error {
		return s.opts.Libraries.Restore(by, codes, flush, replace, now)
	}
	if changeLibraries(s, c, args, w, restore) {
		w.OK()
	}
}
