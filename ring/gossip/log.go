package gossip

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"shoal/internal/loglimit"
)

// Anyone who can reach the port can make memberlist log, so at most logLines are written per logPeriod, and an
// identical line, such as a failed name lookup, only once per sameEvery.
const (
	logPeriod = 10 * time.Second
	logLines  = 20
	sameEvery = 5 * time.Minute
)

// limitedLog forwards memberlist's log lines to slog, with a rate limit.
type limitedLog struct {
	log    *slog.Logger
	closed atomic.Bool // suppresses the errors that closing the port causes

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
	message := string(bytes.TrimPrefix(text, []byte("memberlist: ")))
	if isRoutine(message) {
		level = slog.LevelDebug
	}
	l.write(level, message)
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

// routine lists the prefixes of the lines that memberlist logs whenever a member stops or restarts. They need no
// action, and the node reports lost and restored peer connections itself.
var routine = []string{
	"Refuting a", // an alive, suspect or dead message about this node's previous process
	"Failed fallback TCP ping",
	"Failed to send UDP",
	"Failed to send indirect",
	"Failed to send gossip",
	"Failed to send ack",
	"Failed to send nack",
	"Failed to forward ack",
	"Push/Pull with",
}

func isRoutine(message string) bool {
	return slices.ContainsFunc(routine, func(prefix string) bool { return strings.HasPrefix(message, prefix) })
}

// levelOf lowers memberlist's levels by one, because its errors are failed dials and corrupt packets, from which it
// recovers.
func levelOf(name string) slog.Level {
	switch name {
	case "ERR", "ERROR":
		return slog.LevelWarn
	case "WARN":
		return slog.LevelInfo
	}
	return slog.LevelDebug
}
