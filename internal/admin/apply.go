package admin

import (
	"context"
	"errors"
	"fmt"

	"shoal/internal/member"
	"shoal/ring"
)

// errNoAgreement is wrapped by the errors for a valid change that the members have not decided in time.
var errNoAgreement = errors.New("the members have not agreed to the change")

var (
	errBusy      = fmt.Errorf("%w, because other changes came first: repeat the command", errNoAgreement)
	errWithdrawn = fmt.Errorf("%w, and it was withdrawn, because no majority accepted it in time: see RING STATUS, "+
		"and repeat the command", errNoAgreement)
	errUndecided = fmt.Errorf("%w yet, but it was too late to withdraw it, so it may still take effect when a "+
		"majority answers again: see RING STATUS", errNoAgreement)
	errStopping = fmt.Errorf("%w, because this node is stopping or restarting: repeat the command when it is back",
		errNoAgreement)
)

// farAgreement multiplies agreeTimeout in a cluster with sites, where each change that comes first takes round trips.
const farAgreement = 3

// applyAll applies the steps of a command in their order.
func (o *Operator) applyAll(ctx context.Context, steps []change) error {
	for i, s := range steps {
		switch err := o.apply(ctx, s); {
		case err != nil && i > 0:
			return fmt.Errorf("%d of %d steps are done, and repeating the command does the rest: %w",
				i, len(steps), err)
		case err != nil:
			return err
		}
	}
	return nil
}

// apply gets the members to agree on a change, and retries if another change wins. It proposes nothing while no
// majority is connected, and withdraws its proposal when it gives up.
func (o *Operator) apply(running context.Context, s change) error {
	timeout := agreeTimeout
	if o.Membership.Map().HasSites() {
		timeout *= farAgreement
	}
	ctx, cancel := context.WithTimeout(running, timeout)
	defer cancel()
	failure := errBusy
	for ctx.Err() == nil {
		next, err := o.propose(s.plan)
		switch {
		case errors.Is(err, errNoAgreement):
			failure = err
			pause(ctx)
			continue
		case err != nil:
			return err
		}
		if err := o.awaitDecision(ctx, next); err != nil {
			return err
		}
		if s.done(o.Membership.Map()) {
			return nil
		}
		failure = errBusy
	}
	if running.Err() != nil {
		return errStopping
	}
	return failure
}

// propose returns the map that it has proposed. An error wraps errNoAgreement if another attempt may succeed.
func (o *Operator) propose(plan Planner) (next *ring.Map, _ error) {
	m := o.Membership.Map()
	noMajority := member.CheckMajority(m, o.Membership.Live)
	var refusal error
	err := o.Membership.Propose(m, func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
		next, refusal = plan(m, away)
		return next, errors.Join(refusal, noMajority)
	})
	switch {
	case refusal != nil:
		return nil, plain(refusal)
	case noMajority != nil:
		return nil, fmt.Errorf("%w, and nothing is pending: %w", errNoAgreement, noMajority)
	case err != nil:
		return nil, errBusy
	}
	return next, nil
}

// awaitDecision returns nil once any map with the epoch of the proposed one has been decided.
func (o *Operator) awaitDecision(ctx context.Context, proposed *ring.Map) error {
	decided := func() bool { return o.Membership.Map().Epoch >= proposed.Epoch }
	for ; ctx.Err() == nil; pause(ctx) {
		if decided() {
			return nil
		}
	}
	switch {
	case o.Membership.Withdraw(proposed):
		return errWithdrawn
	case decided():
		return nil
	}
	return errUndecided
}
