package resp

import (
	"time"

	"shoal/internal/catalog"
	"shoal/internal/types"
)

// maxBackupAge is the longest that a backup can claim to have taken.
const maxBackupAge = 365 * 24 * time.Hour

// Saves returns the times of the cluster's last saves.
func (s *Server) Saves() *catalog.Saves { return s.opts.Saves }

// lastSave is the unix time of the cluster's last backup or BGSAVE. Without either it is the start of this node, as in
// Redis, so that its age grows.
func lastSave(s *Server) int64 {
	if ms := s.opts.Saves.Latest(); ms > 0 {
		return ms / 1000
	}
	return s.started.Unix()
}

func runLastSave(s *Server, _ *Conn, _ [][]byte, w *Writer) { w.Int(lastSave(s)) }

// runRingBackedUp is RING BACKED-UP age-ms, with which shoal backup reports a backup that began that long ago. It takes
// an age rather than a time because the clock of the tool's machine may be wrong.
func runRingBackedUp(s *Server, c *Conn, args [][]byte, w *Writer) {
	age, ok := types.ParseInt(args[2])
	if !ok || age < 0 || age > maxBackupAge.Milliseconds() {
		w.Error(errNotInteger)
		return
	}
	var err error
	c.outsideLoop(func() {
		err = s.opts.Saves.Record(catalog.SavedBackup, s.Now().Add(-time.Duration(age)*time.Millisecond))
	})
	if err != nil {
		w.Error(changeErrorText(err))
		return
	}
	s.opts.Log.Info("a backup has succeeded", "took", time.Duration(age)*time.Millisecond, "client", c.RemoteAddr())
	w.OK()
}
