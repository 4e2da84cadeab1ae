package cluster

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
)

// Logs keeps what nodes log, with virtual seconds since the start, to be shown when a test fails.
type Logs struct {
	Began time.Time
	mu    sync.Mutex
	lines []string
}

const maxLogLines = 400

func (l *Logs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return "what the nodes logged:\n" + strings.Join(l.lines, "")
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
