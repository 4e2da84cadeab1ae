//go:build unix

package apps

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"shoal/test/apps/drivers"
)

type bullMQ struct{ driver }

func newBullMQ(e *env) *bullMQ {
	return &bullMQ{driver{env: e, library: drivers.BullMQ}}
}

func (b *bullMQ) finish(ctx context.Context) (verdict, error) {
	const prefix = "bull:jobs:"
	if err := b.stop(ctx, prefix+"wait"); err != nil {
		return verdict{}, err
	}
	c := b.clients[0]
	jobOf := func(number string) (int, error) {
		var data struct {
			Job int `json:"job"`
		}
		text, err := c.HGet(ctx, prefix+number, "data").Bytes()
		if err == nil {
			err = json.Unmarshal(text, &data)
		}
		return data.Job, err
	}
	// BullMQ fails a job without running it if two uncertain claims in a row have made it stall.
	left, err := storedJobs(jobOf, c.LRange(ctx, prefix+"wait", 0, -1), c.LRange(ctx, prefix+"active", 0, -1),
		c.ZRange(ctx, prefix+"failed", 0, -1))
	if err != nil {
		return verdict{}, err
	}
	return queueOutcome{calls: b.sorted(), left: left, likeBullMQ: true}.judge(), nil
}

type rq struct{ driver }

func newRQ(e *env) *rq {
	return &rq{driver{env: e, library: drivers.RQ2}}
}

// finish requires each job that never ran to be among RQ's failed jobs, or where RQ's maintenance will find it.
func (q *rq) finish(ctx context.Context) (verdict, error) {
	if err := q.stop(ctx, "rq:queue:jobs"); err != nil {
		return verdict{}, err
	}
	jobOf := func(element string) (int, error) {
		job, _, _ := strings.Cut(element, ":") // the ID of an execution follows that of a started job
		return strconv.Atoi(job)
	}
	c, calls := q.clients[0], q.sorted()
	left, err := storedJobs(jobOf, c.LRange(ctx, "rq:queue:jobs:intermediate", 0, -1),
		c.ZRange(ctx, "rq:wip:jobs", 0, -1), c.ZRange(ctx, "rq:failed:jobs", 0, -1))
	if err != nil {
		return verdict{}, err
	}
	ran := map[int]bool{}
	for _, c := range calls {
		ran[c.job] = ran[c.job] || c.op == opClaim && c.err == nil
	}
	slices.Sort(left)
	left = slices.DeleteFunc(slices.Compact(left), func(job int) bool { return ran[job] })
	return queueOutcome{calls: calls, left: left}.judge(), nil
}

type sidekiq struct{ driver }

func newSidekiq(e *env) *sidekiq {
	return &sidekiq{driver{env: e, library: drivers.Sidekiq}}
}

func (s *sidekiq) finish(ctx context.Context) (verdict, error) {
	const waiting = "queue:default"
	if err := s.stop(ctx, waiting); err != nil {
		return verdict{}, err
	}
	n, err := s.clients[0].LLen(ctx, waiting).Result()
	if err != nil {
		return verdict{}, err
	}
	if n > 0 {
		return verdict{}, errors.New("its workers did not empty the queue")
	}
	return queueOutcome{calls: s.sorted(), pops: true}.judge(), nil
}
