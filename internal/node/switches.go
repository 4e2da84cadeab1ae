package node

import (
	"context"
	"errors"
	"time"

	"shoal/internal/admin"
	"shoal/ring"
)

// The node's side of the STRONG commands.

func (b *backend) StrongCommand(args []string) (string, error) {
	return b.operator.RunStrong(b.tasks.Healthy, b.Ring(), args)
}

func newSwitcher(e env, rows admin.RowStore, operator *admin.Operator) *admin.Switcher {
	return &admin.Switcher{Operator: operator, Rows: rows, Log: e.log, Go: func(f func(context.Context)) {
		if !e.tasks.Stopping() {
			e.tasks.Spawn(func() { f(e.tasks.Ctx) })
		}
	}}
}

// recoverTimeout leaves time for applying a replica's whole log.
const recoverTimeout = 5 * time.Second

func (c *cluster) Recover(at ring.Member, q admin.RecoverRequest) error {
	if at.ID == c.self.ID {
		return c.recoverOwn(q)
	}
	replies := c.sendTo([]ring.Member{at}, recoverTimeout, request{Recover: &q})
	switch {
	case len(replies) == 0:
		return errors.New("it does not answer")
	case replies[0].Refused != "":
		return errors.New(replies[0].Refused)
	}
	return nil
}
