package resp

import (
	"errors"

	"shoal/internal/types"
)

// ErrShutdown is the cause of a shutdown that a client requested.
var ErrShutdown = errors.New("a client sent SHUTDOWN")

// runShutdown is SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]. The first four options have no effect, because
// acknowledged writes are in the log. As in Redis, the connection closes without a reply.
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
