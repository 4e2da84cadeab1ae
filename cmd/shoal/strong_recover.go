package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"shoal/internal/admin"
	"shoal/ring"
)

// successorWait bounds the wait for a node that has joined to answer.
const successorWait = 30 * time.Second

// recover is shoal strong recover. It removes only the nodes that it has named to the operator.
func (r *strongRun) recover(ctx context.Context, dbs []string) error {
	if r.all {
		dbs = []string{"ALL"}
	}
	plan, err := decode[admin.Recovery](ctx, r, r.vouching(append([]string{"RECOVER"}, dbs...)...)...)
	if err != nil {
		return err
	}
	fmt.Fprint(r.out, plan.Text)
	if !r.yes {
		return errors.New("nothing was changed: to proceed, repeat the command with --yes")
	}
	if plan.Force != nil {
		if err := r.force(ctx, plan.Force); err != nil {
			return err
		}
	}
	for _, name := range plan.Forget {
		if _, err := r.ask.do(ctx, command("RING", r.vouching("FORGET", name)...)...); err != nil {
			return err
		}
	}
	for _, db := range plan.Databases {
		if err := r.recoverDatabase(ctx, db, plan.Force != nil); err != nil {
			return err
		}
	}
	return nil
}

// vouching returns a command with the option that --switched-off stands for, if that was given.
func (r *strongRun) vouching(args ...string) []string {
	if r.switchedOff {
		return append(args, admin.SwitchedOff)
	}
	return args
}

// force runs RING FORCE, and waits until all remaining nodes have restarted: any of them may have the best replica.
func (r *strongRun) force(ctx context.Context, lost []string) error {
	before, err := decode[admin.StrongStatus](ctx, r, "STATUS")
	if err == nil {
		_, err = r.ask.do(ctx, command("RING", append([]string{"FORCE"}, lost...)...)...)
	}
	if err != nil {
		return err
	}
	fmt.Fprintln(r.out, "waiting for the remaining nodes to restart")
	return r.await(ctx, func(st admin.StrongStatus) (string, error) {
		if st.Epoch <= before.Epoch || len(st.Silent) > 0 {
			return "not all nodes have restarted: repeat the command when they have", nil
		}
		return "", nil
	})
}

// recoverDatabase starts a new generation, unless the nodes have done so, and waits until it has a leader that serves.
// After RING FORCE, successors of the lost nodes may be joining. They are silent at first, so a refusal may pass.
func (r *strongRun) recoverDatabase(ctx context.Context, db int, forced bool) error {
	started, began := false, time.Now()
	return r.await(ctx, func(st admin.StrongStatus) (string, error) {
		switch d := databaseIn(st, db); {
		case d.Mode == ring.Merging.String(): // an interrupted switch has ended, and the status has no count
			fmt.Fprintf(r.out, "database %d serves clients again, and is merging\n", db)
			return "", nil
		case d.Available:
			fmt.Fprintf(r.out, "database %d serves clients again, with %d keys\n", db, d.Keys)
			return "", nil
		case !d.HasMajority && !started:
			_, err := r.do(ctx, append(r.vouching("RECOVER", strconv.Itoa(db)), "YES")...)
			if err != nil && forced && time.Since(began) < successorWait {
				return fmt.Sprintf("database %d is not recovered (%v): repeat the command", db, err), nil
			}
			if err != nil {
				return "", err
			}
			started = true
		}
		return fmt.Sprintf("database %d does not serve clients yet: see shoal strong status", db), nil
	})
}
