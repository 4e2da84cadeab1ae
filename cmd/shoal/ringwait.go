package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

// waiting shows how far partitions have moved: a bar on a terminal, else a line now and then.
type waiting struct {
	out   io.Writer
	ask   *asker
	nodes []string // client addresses: who is asked may be the one that leaves
	most  int64    // keys that were to be copied when that was most
}

const (
	progressEvery = time.Second
	progressLines = 5 // of those without a terminal
	progressEarly = 2 // turns in which the rate is partly that of the time before the command
	progressTries = 30
	progressWidth = 30
)

// others finds out whom else to ask.
func (w *waiting) others(ctx context.Context) error {
	text, err := w.ask.do(ctx, "CLUSTER", "NODES")
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 {
			at, _, _ := strings.Cut(words[1], "@")
			if at != w.ask.at {
				w.nodes = append(w.nodes, at)
			}
		}
	}
	return err
}

// settled returns when no partition moves any more, and no copy is left that nobody needs.
func (w *waiting) settled(ctx context.Context) error {
	redis.SetLogger(&logging.VoidLogger{}) // who is asked may go: that is no failure
	began, tries := time.Now(), 0
	for turn := 0; ; turn++ {
		text, err := w.ask.do(ctx, "RING", "PROGRESS")
		if err != nil {
			if tries++; tries > progressTries || len(w.nodes) == 0 || ctx.Err() != nil {
				return err
			}
			w.nodes = append(w.nodes, w.ask.at)
			w.ask.at, w.nodes = w.nodes[0], w.nodes[1:]
		} else {
			tries = 0
			now := fieldsOf(text)
			if now["settled"] == 1 {
				w.show(true, fmt.Sprintf("settled after %v", time.Since(began).Round(time.Second)))
				return nil
			}
			w.show(turn%progressLines == 0, w.line(now, turn < progressEarly))
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(progressEvery):
		}
	}
}

// show writes a line over the last one where that is possible, else when it is due.
func (w *waiting) show(due bool, line string) {
	f, ok := w.out.(*os.File)
	if ok {
		at, err := f.Stat()
		ok = err == nil && at.Mode()&os.ModeCharDevice != 0
	}
	switch {
	case ok && strings.HasPrefix(line, "settled"):
		fmt.Fprintf(w.out, "\r\x1b[K%s\n", line)
	case ok:
		fmt.Fprintf(w.out, "\r\x1b[K%s", line)
	case due:
		fmt.Fprintln(w.out, line)
	}
}

func (w *waiting) line(now map[string]int64, early bool) string {
	keys := now["keys"]
	w.most = max(w.most, keys)
	switch {
	case keys > 0:
		done := 1 - float64(keys)/float64(w.most)
		bar := strings.Repeat("#", int(done*progressWidth))
		if early {
			return fmt.Sprintf("[%-*s] %3.0f%%  %d keys to copy", progressWidth, bar, 100*done, keys)
		}
		left := "no key moves at the moment: see shoal ring status"
		if s := now["seconds"]; s >= 0 {
			left = (time.Duration(s) * time.Second).String() + " left"
		}
		return fmt.Sprintf("[%-*s] %3.0f%%  %d keys to copy, %d a second, %s",
			progressWidth, bar, 100*done, keys, now["keys_per_second"], left)
	case now["partitions"] > 0:
		return fmt.Sprintf("%d partitions are to get other owners", now["partitions"])
	case now["fills"] > 0:
		return fmt.Sprintf("%d copies are filled", now["fills"])
	case now["former"] > 0:
		return fmt.Sprintf("%d former copies are compared with those of the owners, then deleted", now["former"])
	case now["silent"] > 0:
		return "not all nodes answer: see shoal ring status"
	case now["behind"] > 0:
		return "nodes catch up with each other"
	}
	if now["leaving"] == 1 {
		return "1 node is to go"
	}
	return fmt.Sprintf("%d nodes are to go", now["leaving"])
}

// fieldsOf reads lines of name:number.
func fieldsOf(text string) map[string]int64 {
	out := map[string]int64{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			out[name] = n
		}
	}
	return out
}
