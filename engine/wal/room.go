package wal

import (
	"errors"
	"fmt"
	"syscall"

	"shoal/engine/files"
)

// Refuses answers an error that wraps files.ErrFull while there is no room for more than the n bytes that are under
// way, and a few large ticks. spilling is why nothing can be taken out of the log, nil while it can.
func (l *Log) Refuses(n int, spilling error) error {
	if tight := l.spares.tight.Load(); tight != nil {
		return fmt.Errorf("engine: %w", *tight)
	}
	room := l.size * 3 / 4
	if l.current().scant {
		if room = -1; !l.spares.ample.Load() { // also before it was found out why
			return fmt.Errorf("engine: %w: no space for a log segment at startup", files.ErrFull)
		}
	}
	return l.stuck(room, n, spilling)
}

// stuck answers why the log cannot grow by n bytes beyond a size of its segment, nil while it can.
func (l *Log) stuck(size int64, n int, spilling error) error {
	if l.current().at+int64(n) <= size {
		return nil
	}
	for _, trouble := range []error{spilling, l.spares.problem()} {
		if trouble != nil && !noFiles(trouble) {
			return fmt.Errorf("engine: %w: %w", files.ErrFull, trouble)
		}
	}
	return nil
}

// noFiles reports whether the process, or the machine, may open no more files for the moment. That is no full disk: the
// log goes on in the segment that it has.
func noFiles(err error) bool { return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) }
