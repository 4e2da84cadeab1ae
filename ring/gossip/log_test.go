package gossip

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestRestartChatterIsLoggedAtDebugLevel(t *testing.T) {
	for line, want := range map[string]string{
		"[WARN] memberlist: Refuting a suspect message (from: 1f)":          "DEBUG",
		"[WARN] memberlist: Refuting an alive message for '1f'":             "DEBUG",
		"[ERR] memberlist: Failed fallback TCP ping: connection refused":    "DEBUG",
		"[ERR] memberlist: Push/Pull with 1f failed: connection refused":    "DEBUG",
		"[ERR] memberlist: Decrypt packet failed: no installed keys":        "WARN",
		"[WARN] memberlist: Was able to connect to 1f over TCP but not UDP": "INFO",
	} {
		var out strings.Builder
		l := &limitedLog{log: slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))}
		if _, err := l.Write([]byte(line)); err != nil || !strings.Contains(out.String(), "level="+want) {
			t.Errorf("%q is logged as %q (%v), want level %s", line, out.String(), err, want)
		}
	}
}

// A repeated line is logged once, a flood is cut off, and nothing is logged after Close.
func TestLogIsRateLimited(t *testing.T) {
	var out strings.Builder
	l := &limitedLog{log: slog.New(slog.NewTextHandler(&out, nil))}
	line := func(text string) {
		if _, err := l.Write([]byte("[WARN] memberlist: " + text)); err != nil {
			t.Fatal(err)
		}
	}
	for range 50 {
		line("cannot look up a name")
	}
	if n := strings.Count(out.String(), "\n"); n != 1 ||
		!strings.Contains(out.String(), "gossip: cannot look up a name") {
		t.Fatalf("%d lines:\n%s", n, out.String())
	}
	for i := range 1000 {
		line(fmt.Sprint("line ", i))
	}
	if n := strings.Count(out.String(), "\n"); n != logLines {
		t.Fatalf("%d lines", n)
	}
	out.Reset()
	l = &limitedLog{log: slog.New(slog.NewTextHandler(&out, nil))}
	l.closed.Store(true)
	line("late")
	if out.Len() > 0 {
		t.Fatal(out.String())
	}
}
