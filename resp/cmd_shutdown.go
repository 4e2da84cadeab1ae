package resp

import (
	"errors"

	"shoal/internal/types"
)

// ErrShutdown is why a node ends that a client told to.
var ErrShutdown = errors.New("a client sent SHUTDOWN")

// runShutdown is SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]. The first four change nothing: what was acknowledged
// is in the log. As in Redis, the answer is that the connection ends.
func runShutdown(s *Server, c *Conn, args [][]byte, w *Writer) {
	save, noSave, abort := false, false, false
	for _, arg := range args[1:] {
		switch {
		case types.Is(arg, "save"):
			save = true
		case types.Is(arg, "nosave"):
			noSave = true
		case types.Is(arg, "abort"):
			abort = true
		case !types.Is(arg, "now") && !types.Is(arg, "force"):
			w.Error(errSyntax)
			return
		}
	}
	switch {
	case save && noSave, abort && len(args) > 2:
		w.Error(errSyntax)
	case abort:
		w.Error("ERR No shutdown in progress.")
	case s.opts.Shutdown == nil:
		w.Error("ERR Errors trying to SHUTDOWN. Check logs.")
	default:
		s.opts.Log.Info("User requested shutdown...", "client", c.remote)
		s.opts.Shutdown()
		c.CloseAfterReply()
	}
}
