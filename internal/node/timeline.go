package node

import (
	"context"
	"slices"
	"time"

	"shoal/internal/stats"
	"shoal/internal/timeline"
	"shoal/ring"
)

// timelineTimeout is how long RING HISTORY and RING EVENTS wait for the other members.
const timelineTimeout = 3 * time.Second

// timelineRequest asks a member for a part of its timeline. Its JSON is a wire format.
type timelineRequest struct {
	To ring.NodeID `json:"To"` // another node may have the member's address by now
	timeline.Query
}

// timelines collects the timelines of members. It implements resp.Timelines.
type timelines struct {
	env
	courier courier
	own     *timeline.Timeline
}

func (t timelines) Collect(members []ring.Member, q timeline.Query) []timeline.Report {
	ctx, cancel := t.courier.ask.within(t.tasks.Ctx, timelineTimeout)
	defer cancel()
	reports := make([]timeline.Report, len(members))
	forEach(ctx, members, func(ctx context.Context, i int) {
		reports[i] = t.ask(ctx, members[i], q)
		reports[i].Name = members[i].Name
	})
	slices.SortFunc(reports, func(a, b timeline.Report) int { return stats.CompareNames(a.Name, b.Name) })
	return reports
}

func (t timelines) ask(ctx context.Context, to ring.Member, q timeline.Query) timeline.Report {
	if to.ID == t.self.ID {
		return t.own.Answer(q)
	}
	failed := timeline.Report{Problem: to.Name + " does not answer."}
	if t.courier.via(to.ID) == 0 {
		return failed
	}
	for _, r := range t.courier.send(ctx, to, request{Timeline: &timelineRequest{to.ID, q}}) {
		if r.err != nil {
			continue
		}
		if r.Timeline != nil {
			return *r.Timeline
		}
		failed.Problem = to.Name + " runs a release before 0.4.0, which keeps no history and no events."
	}
	return failed
}
