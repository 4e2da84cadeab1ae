package wal

import (
	"errors"
	"fmt"
	"syscall"

	"shoal/engine/files"
)

// Refuses returns an error that wraps files.ErrFull if there is no space beyond the n pending bytes and a few large
// ticks. spilling is the error that makes checkpoints fail, or nil.
func (l *Log) Refuses(n int, spilling error) error {
	room := l.size * 3 / 4
	if l.current().scant {
		room = -1
		if !l.spares.ample.Load() { // even before the cause is known
			return fmt.Errorf("engine: %w: no space for a log segment at startup", files.ErrFull)
		}
	}
	return l.stuck(room, n, spilling)
}

// stuck returns why the log cannot grow by n bytes if that takes the current segment past size, or nil if it can.
func (l *Log) stuck(size int64, n int, spilling error) error {
	if l.current().at+int64(n) <= size {
		return nil
	}
	for _, lastErr := range []error{spilling, l.nextSegmentError()} {
		if lastErr != nil && !noFiles(lastErr) {
			return fmt.Errorf("engine: %w: %w", files.ErrFull, lastErr)
		}
	}
	return nil
}

// nextSegmentError returns why the log will get no further segment, or nil. A lack of space does not count while the
// log has a full segment: the store checkpoints that as soon as it has measured the disk, which frees its file.
func (l *Log) nextSegmentError() error {
	err := l.spares.problem()
	if errors.Is(err, files.ErrFull) && len(l.live) > 1 {
		return nil
	}
	return err
}

// noFiles reports whether the process or the machine is out of file descriptors. That is not a full disk: the log
// continues in its current segment.
func noFiles(err error) bool { return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) }
