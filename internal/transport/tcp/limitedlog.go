package tcp

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"shoal/internal/loglimit"
)

// logEvery is the minimum interval between log lines of one kind.
const logEvery = 10 * time.Second

// limitedLog writes one line of each kind per logEvery and counts the rest, because anyone who can connect can cause
// them. Kinds are built from this package's constants and errors and from ring members, so their number is small.
type limitedLog struct {
	log   *slog.Logger
	kinds loglimit.Kinds
}

func newLimitedLog(l *slog.Logger) *limitedLog {
	return &limitedLog{log: l}
}

func (l *limitedLog) info(kind, msg string, args ...any) { l.write(slog.LevelInfo, kind, msg, args) }
func (l *limitedLog) warn(kind, msg string, args ...any) { l.write(slog.LevelWarn, kind, msg, args) }

func (l *limitedLog) write(level slog.Level, kind, msg string, args []any) {
	skipped, ok := l.kinds.Of(kind).Due(logEvery)
	if !ok {
		return
	}
	if skipped > 0 {
		args = append(args, "similar_before", skipped)
	}
	l.log.Log(context.Background(), level, msg, args...)
}

// kindOf classifies an error by the error of this package that it wraps.
func kindOf(err error) string {
	for _, known := range []error{
		ErrVersion, ErrCluster, ErrSecret, ErrUnknownPeer, ErrSelf, ErrIdentity, ErrSameIncarnation,
		ErrNoAddress, ErrDirection, ErrStale, ErrBusy, ErrNotLoopback, ErrTLS, ErrPlain,
		ErrProtocol, ErrFrameSize, ErrSilent,
	} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return "other"
}
