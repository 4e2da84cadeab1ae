package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"shoal/internal/admin"
	"shoal/internal/snapshot"
)

// ringWaiter waits for partition moves and shows their progress: as a bar on a terminal, or else as periodic lines.
type ringWaiter struct {
	out     io.Writer
	ask     *nodeClient
	want    int           // nodes that the ring must have
	timeout time.Duration // of the context, for the error message
	crossed bool          // all owners in all sites must have the earlier writes too
	goal    ringGoal

	before, view ringView // at the beginning, and as of the last refresh

	nodes   []string // client addresses of the others, because the node that is asked may be the one that leaves
	members int      // as of the last refresh
	most    int64    // the highest number of keys to copy so far
	last    string   // what last blocked the wait
	silent  int      // polls in a row at which a leaving node did not answer
}

const (
	progressEvery = time.Second
	progressLines = 5 // polls between lines when there is no terminal
	progressEarly = 2 // initial polls, whose rate partly reflects the time before the command
	progressTries = 30
	progressQuiet = 5 // polls for which a node may be silent because it has just left, and the others do not know yet
	progressWidth = 30
)

// begin finds the members. With --nodes or --timeout it also waits for a node that is still starting.
func (w *ringWaiter) begin(ctx context.Context) error {
	redis.SetLogger(&logging.VoidLogger{}) // a node that is down is no failure here
	for tries := 0; ; tries++ {
		err := w.refresh(ctx)
		w.before = w.view
		if err == nil || w.want == 0 && w.timeout == 0 || !w.worthRetrying(err, tries) {
			return err
		}
		if err := w.pause(ctx, err.Error()); err != nil {
			return err
		}
	}
}

// worthRetrying reports whether an error may be temporary: the node has no ring map yet, or is down.
func (w *ringWaiter) worthRetrying(err error, tries int) bool {
	var refusal redis.Error
	if errors.As(err, &refusal) {
		return redis.HasErrorPrefix(refusal, "LOADING") || strings.HasSuffix(refusal.Error(), "no ring map yet")
	}
	return errors.As(err, new(nodeError)) && (w.timeout > 0 || tries < progressTries)
}

// refresh reads the list of members.
func (w *ringWaiter) refresh(ctx context.Context) error {
	addresses, err := w.memberAddresses(ctx)
	if err != nil {
		return err
	}
	w.members = len(addresses)
	if w.ask.secured.on { // the list has a member's TLS port only if it has no other, so it is the last resort
		addresses = append(w.tlsAddresses(ctx), addresses...)
	}
	w.nodes = slices.DeleteFunc(addresses, func(at string) bool { return at == w.ask.at })
	return nil
}

// tlsAddresses returns the TLS ports of the live nodes that the node names to clients, or none if it refuses.
func (w *ringWaiter) tlsAddresses(ctx context.Context) []string {
	var info snapshot.Info
	text, err := w.ask.do(ctx, "SNAPSHOT", "INFO") // unlike CLUSTER NODES, it also works if the cluster is hidden
	if err != nil || json.Unmarshal([]byte(text), &info) != nil {
		return nil
	}
	return info.Addresses
}

func (w *ringWaiter) memberAddresses(ctx context.Context) (addresses []string, _ error) {
	text, err := w.ask.do(ctx, "RING", "STATUS", "JSON")
	if err != nil && strings.HasPrefix(err.Error(), "wrong number of arguments") { // a release before 0.3.0
		text, err = w.ask.do(ctx, "CLUSTER", "NODES")
		for line := range strings.Lines(text) {
			if words := strings.Fields(line); len(words) > 1 {
				at, _, _ := strings.Cut(words[1], "@")
				addresses = append(addresses, at)
			}
		}
		return addresses, err
	}
	w.view = ringView{}
	if err == nil {
		err = json.Unmarshal([]byte(text), &w.view)
	}
	for _, node := range w.view.Nodes {
		addresses = append(addresses, node.Address)
	}
	return addresses, err
}

// progress asks how far the moves are. It counts the members first, so that the answer covers all that were counted.
func (w *ringWaiter) progress(ctx context.Context) (map[string]int64, error) {
	if w.want > 0 {
		if err := w.refresh(ctx); err != nil {
			return nil, err
		}
	}
	text, err := w.ask.do(ctx, "RING", "PROGRESS")
	return fieldsOf(text), err
}

// backlog says which earlier writes have not reached all owners after a short wait; "" if all have.
func (w *ringWaiter) backlog(ctx context.Context) (string, error) {
	_, err := w.ask.do(ctx, "IMPORT", "SETTLE", admin.MaxSettleWait.Milliseconds())
	if redis.HasErrorPrefix(err, "TIMEOUT") {
		_, why, _ := strings.Cut(err.Error(), ": ")
		return "writes are still crossing: " + why, nil
	}
	if redis.HasErrorPrefix(err, "NOPERM") { // the other conditions need no such permission
		fmt.Fprintln(w.out, "\nWarning: without +import|settle, the wait does not cover writes that are still crossing")
		return "", nil
	}
	return "", err
}

// settled returns when the ring has enough nodes and has settled. It fails if the goal is not met then.
func (w *ringWaiter) settled(ctx context.Context) error {
	began, tries := time.Now(), 0
	for turn := 0; ; turn++ {
		var state string
		now, err := w.progress(ctx)
		settled := err == nil && now["settled"] == 1 && w.members >= w.want
		switch {
		case !settled:
		case w.goal.allReplicas && now["short"] > 0:
			state = counted(now["short"], "partition lacks", "partitions lack") + " replicas: run shoal ring commit"
		case w.crossed:
			state, err = w.backlog(ctx)
		case w.goal.unmet != nil:
			err = w.refresh(ctx)
		}
		switch {
		case err != nil:
			tries++
			if w.timeout == 0 && (tries > progressTries || len(w.nodes) == 0) {
				return w.explain(ctx, err)
			}
			w.nodes = append(w.nodes, w.ask.at)
			w.ask.at, w.nodes, state = w.nodes[0], w.nodes[1:], err.Error()
		case state != "":
			tries = 0
			w.show(state != w.last || turn%progressLines == 0, state)
		case settled:
			return w.conclude(now, time.Since(began))
		default:
			tries, state = 0, w.line(now, turn < progressEarly)
			w.show(turn%progressLines == 0, state)
		}
		if err := w.pause(ctx, state); err != nil {
			return err
		}
	}
}

// waited reports whether anything has blocked the wait.
func (w *ringWaiter) waited() bool { return w.last != "" }

// conclude reports on a ring that has settled.
func (w *ringWaiter) conclude(now map[string]int64, took time.Duration) error {
	if w.goal.unmet != nil {
		if unmet := w.goal.unmet(w.before, w.view, now["n"]); unmet != "" {
			w.show(false, "")
			return fmt.Errorf("another command has undone the change, and %s: see shoal ring status", unmet)
		}
	}
	w.show(true, fmt.Sprintf("settled after %v", took.Round(time.Second)))
	if lost := now["lost"]; lost > 0 {
		fmt.Fprintf(w.out, "DATA LOSS: every copy of %d partitions was lost: see shoal ring status\n", lost)
	}
	return nil
}

// pause waits for the next poll. state says what the wait is blocked on.
func (w *ringWaiter) pause(ctx context.Context, state string) error {
	if end, ok := ctx.Deadline(); !ok || time.Now().Before(end) || w.last == "" { // else the timeout cut the turn short
		w.last = state
	}
	select {
	case <-ctx.Done():
		return w.explain(ctx, ctx.Err())
	case <-time.After(progressEvery):
		return nil
	}
}

// explain replaces an error that --timeout or a signal has caused by one that says so.
func (w *ringWaiter) explain(ctx context.Context, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return errors.New("interrupted before the ring had settled: a change that has begun continues, and " +
			"shoal status --wait with the same --at follows it")
	}
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	return fmt.Errorf("timed out after %v: %s", w.timeout, cmp.Or(w.last, "the node did not answer"))
}

// show overwrites the previous line on a terminal. Otherwise it prints a line when one is due.
func (w *ringWaiter) show(due bool, line string) {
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

func (w *ringWaiter) line(now map[string]int64, early bool) string {
	keys := now["keys"]
	w.most = max(w.most, keys)
	w.silent++
	if now["silent_leaving"] == 0 {
		w.silent = 0
	}
	switch {
	case w.members < w.want:
		return fmt.Sprintf("the ring has %d of %d nodes", w.members, w.want)
	case now["ring_without_majority"] > 0:
		return "no majority of the nodes answers, so the ring cannot change: see shoal ring status"
	case w.silent > progressQuiet:
		return "a leaving node does not answer: start it or, if its machine is off for good, run shoal ring forget " +
			"NODE --switched-off"
	case now["cancelled"] > 0:
		return "moves were cancelled: run shoal ring commit"
	case now["databases_without_majority"] > 0 && now["silent"] == 0:
		return "a strong database has no majority: see shoal strong recover --all"
	case keys > 0:
		done := 1 - float64(keys)/float64(w.most)
		bar := strings.Repeat("#", int(done*progressWidth))
		if early {
			return fmt.Sprintf("[%-*s] %3.0f%%  %d keys to copy", progressWidth, bar, 100*done, keys)
		}
		left := "no keys are moving: see shoal ring status"
		if s := now["seconds"]; s >= 0 {
			left = (time.Duration(s) * time.Second).String() + " left"
		}
		return fmt.Sprintf("[%-*s] %3.0f%%  %d keys to copy, %d per second, %s",
			progressWidth, bar, 100*done, keys, now["keys_per_second"], left)
	case now["handovers"] > 0:
		return "the home site is moving: see shoal site status"
	case now["partitions"] == 1:
		return "1 partition is moving"
	case now["partitions"] > 0:
		return fmt.Sprintf("%d partitions are moving", now["partitions"])
	case now["fills"] > 0:
		return fmt.Sprintf("%d replicas are in a full sync", now["fills"])
	case now["former"] > 0:
		return fmt.Sprintf("%d retired replicas await comparison and deletion", now["former"])
	case now["silent"] > 0:
		return "not all nodes answer: see shoal ring status"
	case now["broken_links"] > 0:
		return "a link between nodes is broken: see shoal ring status"
	case now["behind"] > 0:
		return "nodes are catching up"
	case now["databases"] > 0:
		return "strong databases have not settled: see shoal strong status"
	}
	if now["leaving"] == 1 {
		return "1 node awaits removal"
	}
	return fmt.Sprintf("%d nodes await removal", now["leaving"])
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
