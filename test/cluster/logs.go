package cluster

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
)

// Logs keeps what nodes log, with virtual seconds since the start. Tests search it, and show it when they fail.
type Logs struct {
	Began time.Time
	mu    sync.Mutex
	lines []string
}

const (
	maxLogLines = 100_000 // kept for a test to search
	shownLines  = 200     // from each end of a long log
)

func (l *Logs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return "what the nodes logged:\n" + strings.Join(l.lines, "")
}

// excerpt is String without the middle of a long log.
func (l *Logs) excerpt() string {
	lines := strings.SplitAfter(l.String(), "\n")
	omitted := len(lines) - 2*shownLines
	if omitted <= 0 {
		return strings.Join(lines, "")
	}
	head, tail := strings.Join(lines[:shownLines], ""), strings.Join(lines[shownLines+omitted:], "")
	return fmt.Sprintf("%s[%d lines omitted]\n%s", head, omitted, tail)
}

// full reports whether lines may have been dropped, so that a search of the log proves nothing.
func (l *Logs) full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.lines) == maxLogLines
}

func (l *Logs) Of(node string) *slog.Logger {
	return slog.New(slog.NewTextHandler(&logWriter{l, node}, &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey || a.Key == "node" {
				return slog.Attr{}
			}
			return a
		},
	}))
}

type logWriter struct {
	l    *Logs
	node string
}

func (w *logWriter) Write(b []byte) (int, error) {
	w.l.mu.Lock()
	defer w.l.mu.Unlock()
	if len(w.l.lines) < maxLogLines {
		w.l.lines = append(w.l.lines,
			fmt.Sprintf("%9.3f %s %s\n", time.Since(w.l.Began).Seconds(), w.node, bytes.TrimSpace(b)))
	}
	return len(b), nil
}

func (w *World) WantLogged(text string) {
	w.T.Helper()
	if !strings.Contains(w.Logs.String(), text) {
		w.T.Errorf("no node has logged %q", text)
	}
}
