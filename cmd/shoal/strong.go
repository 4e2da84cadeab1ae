package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"shoal/internal/admin"
	"shoal/internal/tool/progress"
	"shoal/ring"
)

// strongCommand runs STRONG on any member, and waits for the outcome.
func strongCommand() *cobra.Command {
	commands := []string{"status", "on", "off", "recover"}
	c := checked(&cobra.Command{
		Use:   "strong status | on DB | off DB | recover DB ... | recover --all",
		Short: "Make a database strongly consistent, show such databases, or recover them",
		Long: "Make a database strongly consistent, show such databases, or recover them. on and off copy the keys " +
			"of one of the databases 1 to 15, which answers LOADING meanwhile. The nodes finish a switch even if " +
			"this command is interrupted; the opposite command cancels it. recover is for the permanent loss of a " +
			"majority of a database's replicas, and says what may be lost.",
		Example:   "  shoal strong on 1\n  shoal strong status --json\n  shoal strong recover --all",
		ValidArgs: commands,
	}, 1, math.MaxInt, "strong needs a command: "+strings.Join(commands, ", "))
	r := strongRun{ask: addClientFlags(c)}
	f := c.Flags()
	f.BoolVar(&r.json, "json", false, "print the status as JSON")
	f.BoolVar(&r.yes, "yes", false, "accept the loss of conflicting values (on) or of recent writes (recover)")
	f.BoolVar(&r.all, "all", false, "recover every database that has lost its majority")
	f.BoolVar(&r.switchedOff, "switched-off", false, "with recover: you have checked that the machines that do not "+
		"answer are off for good (command line only)")
	f.DurationVar(&r.timeout, "timeout", 0, "stop waiting and exit with status 1 after this `time`, for example 2m "+
		"(default: never; command line only)")
	c.RunE = r.run
	return c
}

// strongRun holds the flags of shoal strong.
type strongRun struct {
	ask            *nodeClient
	json, yes, all bool
	switchedOff    bool
	timeout        time.Duration

	out, errOut io.Writer
}

func (r *strongRun) check(name string, args []string) error {
	switch {
	case !slices.Contains([]string{"status", "on", "off", "recover"}, name):
		return fmt.Errorf("strong has no command %q: use status, on, off or recover", name)
	case r.json && name != "status":
		return errors.New("--json works only with shoal strong status")
	case r.all && name != "recover":
		return errors.New("--all works only with shoal strong recover")
	case r.switchedOff && name != "recover":
		return errors.New("--switched-off works only with shoal strong recover")
	case r.timeout < 0:
		return errors.New("--timeout cannot be negative")
	case name == "status" && len(args) > 0:
		return errors.New("strong status takes no arguments")
	case (name == "on" || name == "off") && len(args) != 1:
		return fmt.Errorf("strong %s needs the number of one database", name)
	case name == "recover" && r.all == (len(args) > 0):
		return errors.New("strong recover needs either the numbers of databases or --all")
	}
	for _, arg := range args {
		if !isNumber(arg) {
			return fmt.Errorf("%q is not the number of a database", arg)
		}
	}
	return nil
}

func (r *strongRun) run(c *cobra.Command, args []string) error {
	name, args := strings.ToLower(args[0]), args[1:]
	if err := errors.Join(fromEnvironment(r.ask.flags), r.check(name, args)); err != nil {
		return wrong(err)
	}
	redis.SetLogger(&logging.VoidLogger{}) // errors are reported here
	r.out, r.errOut = c.OutOrStdout(), c.ErrOrStderr()
	ctx := c.Context()
	if r.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	switch name {
	case "on":
		return r.switchMode(ctx, args[0], ring.Strong)
	case "off":
		return r.switchMode(ctx, args[0], ring.Merging)
	case "recover":
		return r.recover(ctx, args)
	}
	args = []string{"STATUS"}
	if r.json {
		args = append(args, "JSON")
	}
	text, err := r.do(ctx, args...)
	fmt.Fprint(r.out, text)
	return err
}

// do runs a subcommand of STRONG.
func (r *strongRun) do(ctx context.Context, args ...string) (string, error) {
	text, err := r.ask.do(ctx, command("STRONG", args...)...)
	if err != nil && strings.HasPrefix(err.Error(), "unknown command") {
		return "", fmt.Errorf("the node at %s runs a release without strong databases: upgrade every member", r.ask.at)
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "", fmt.Errorf("timed out after %v without an answer; shoal strong status shows whether the command "+
			"took effect", r.timeout)
	}
	return text, err
}

// decode runs a subcommand of STRONG that has a JSON form.
func decode[T any](ctx context.Context, r *strongRun, args ...string) (reply T, _ error) {
	text, err := r.do(ctx, append(args, "JSON")...)
	if err != nil {
		return reply, err
	}
	err = json.Unmarshal([]byte(text), &reply)
	return reply, err
}

// databaseIn returns the status of a database, even of a merging one.
func databaseIn(st admin.StrongStatus, db int) admin.DatabaseStatus {
	if i := slices.IndexFunc(st.Databases, func(d admin.DatabaseStatus) bool { return d.DB == db }); i >= 0 {
		return st.Databases[i]
	}
	d := admin.DatabaseStatus{DB: db, Mode: ring.Merging.String(), Available: true, HasMajority: true}
	if p, ok := st.Ended[db]; ok {
		d.Switch = &p
	}
	return d
}

const (
	strongPollEvery = 100 * time.Millisecond // at first; each poll asks every member
	silentNodeWait  = 30 * time.Second       // for which the node that is asked may be down
)

// await polls the status until check names nothing to wait for, or fails.
func (r *strongRun) await(ctx context.Context, check func(admin.StrongStatus) (waitsFor string, _ error)) error {
	waitsFor := "the node did not answer"
	for began, answered := time.Now(), time.Now(); ; {
		st, err := decode[admin.StrongStatus](ctx, r, "STATUS")
		if err == nil {
			answered = time.Now()
			if waitsFor, err = check(st); waitsFor == "" || err != nil {
				return err
			}
		} else if time.Since(answered) > silentNodeWait {
			return fmt.Errorf("%w: repeat the command with another node in --at", err)
		}
		select {
		case <-time.After(min(max(time.Since(began)/10, strongPollEvery), time.Second)):
		case <-ctx.Done():
			return fmt.Errorf("stopped waiting, but the nodes continue: %s", waitsFor)
		}
	}
}

// switchMode is shoal strong on and shoal strong off.
func (r *strongRun) switchMode(ctx context.Context, arg string, to ring.Mode) error {
	words, opposite := []string{"OFF", arg}, "on"
	if to == ring.Strong {
		words[0], opposite = "ON", "off"
		if r.yes {
			words = append(words, "YES")
		}
	}
	before, err := decode[admin.StrongStatus](ctx, r, "STATUS")
	if err == nil {
		_, err = r.do(ctx, words...)
	}
	if err != nil {
		return err
	}
	db, _ := strconv.Atoi(arg) // the node has accepted it
	w := switchWatch{out: r.errOut, to: to.String(), cancel: "shoal strong " + opposite + " " + arg}
	began := time.Now()
	err = r.await(ctx, func(st admin.StrongStatus) (string, error) { return w.observe(databaseIn(st, db)) })
	w.meter.Close()
	if err != nil {
		return err
	}
	switch was, p := databaseIn(before, db).Mode, w.last; {
	case was == w.to:
		fmt.Fprintf(r.out, "database %d is %s already\n", db, to)
	case strings.HasPrefix(was, "becoming-") && was != "becoming-"+w.to:
		fmt.Fprintf(r.out, "the switch is cancelled, and database %d is %s again\n", db, to)
	case p.Step == "": // the node that copied the keys has restarted
		fmt.Fprintf(r.out, "database %d is %s\n", db, to)
	default:
		fmt.Fprintf(r.out, "database %d is %s: copied %d keys in %v\n", db, to, p.Copied,
			time.Since(began).Round(strongPollEvery))
		if p.Collapsed > 0 {
			fmt.Fprintf(r.out, "keys with conflicting values that kept only the visible one: %d\n", p.Collapsed)
		}
	}
	return nil
}

// switchWatch shows the progress of a switch.
type switchWatch struct {
	out    io.Writer
	to     string // the mode
	cancel string // the command that cancels the switch

	last  admin.SwitchProgress
	meter *progress.Meter
}

// observe returns what the switch still waits for, or "" when it has ended.
func (w *switchWatch) observe(d admin.DatabaseStatus) (waitsFor string, _ error) {
	var p admin.SwitchProgress
	if d.Switch != nil {
		p = *d.Switch
	}
	switching := d.Mode == "becoming-"+w.to
	switch {
	case !switching && d.Mode != w.to && p.Step == admin.StepFailed:
		return "", fmt.Errorf("the switch has failed, and database %d remains %s: %s", d.DB, d.Mode, p.Problem)
	case !switching && d.Mode != w.to:
		return "", fmt.Errorf("another command has cancelled the switch: database %d is %s", d.DB, d.Mode)
	case p.Step == admin.StepCopying:
		if w.meter == nil {
			w.meter = progress.New(w.out, "Copying", p.Keys, "keys")
		}
		w.meter.Set(p.Copied)
	case w.meter != nil && p.Step == admin.StepDeleting && w.last.Step != p.Step:
		w.meter.Clear()
		fmt.Fprintf(w.out, "Database %d serves clients again. Deleting the merging copy of its keys...\n", d.DB)
	}
	waitsFor = "database " + strconv.Itoa(d.DB) + " " + p.Describe()
	if p.Problem != "" && p.Problem != w.last.Problem && p.Step != admin.StepFailed {
		w.meter.Clear()
		fmt.Fprintln(w.out, waitsFor)
		if switching {
			fmt.Fprintf(w.out, "It refuses clients meanwhile. To cancel, run %s\n", w.cancel)
		}
	}
	w.last = p
	switch {
	case switching:
		return waitsFor, nil
	case !d.Available:
		return fmt.Sprintf("database %d has no leader", d.DB), nil
	case p.Step == "" || p.Step == admin.StepDone || p.Problem != "": // only a deletion may be left
		return "", nil
	}
	return waitsFor, nil
}
