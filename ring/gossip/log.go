package gossip

import (
	"bytes"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"shoal/internal/loglimit"
)

// Anybody who reaches the port can make memberlist write a line, so only so many are written per period, and the same
// line, for instance that a name cannot be looked up, only once in sameEvery.
const (
	logPeriod = 10 * time.Second
	logLines  = 20
	sameEvery = 5 * time.Minute
)

// limitedLog is where memberlist's lines go.
type limitedLog struct {
	log    *slog.Logger
	closed atomic.Bool // what is said of a port that is being closed helps nobody

	same loglimit.Kinds
	all  loglimit.Limit
}

// Write takes one line of memberlist: "[LEVEL] memberlist: text".
func (l *limitedLog) Write(line []byte) (int, error) {
	level, text := slog.LevelInfo, bytes.TrimSpace(line)
	if rest, ok := bytes.CutPrefix(text, []byte("[")); ok {
		if name, after, ok := bytes.Cut(rest, []byte("] ")); ok {
			level, text = levelOf(string(name)), after
		}
	}
	l.write(level, string(bytes.TrimPrefix(text, []byte("memberlist: "))))
	return len(line), nil
}

// print writes a warning of this package.
func (l *limitedLog) print(text string) { l.write(slog.LevelWarn, text) }

func (l *limitedLog) write(level slog.Level, text string) {
	if l.closed.Load() || !l.log.Enabled(context.Background(), level) {
		return
	}
	if _, due := l.same.Of(text).Due(sameEvery); !due {
		return
	}
	skipped, due := l.all.DueAmong(logLines, logPeriod)
	if !due {
		return
	}
	var args []any
	if skipped > 0 {
		args = []any{"lines_before", skipped}
	}
	l.log.Log(context.Background(), level, "gossip: "+text, args...)
}

// levelOf lowers memberlist's levels by one: what it calls an error is a failed dial or a damaged packet, and it goes
// on.
func levelOf(name string) slog.Level {
	switch name {
	case "ERR", "ERROR":
		return slog.LevelWarn
	case "WARN":
		return slog.LevelInfo
	}
	return slog.LevelDebug
}
