package follow

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"
	"golang.org/x/sync/errgroup"

	"shoal/internal/tool/migrate/scan"
	"shoal/internal/tool/remote"
)

// scanning is the feed of a source that forbids PSYNC. It has one follower for each shard.
type scanning []*scan.Follower

func (i *importer) scanning() feed {
	var followers scanning
	for n, shard := range i.source.list() {
		c := scan.Config{
			Options: i.Options.Options, Owns: shard.owner(), Claimed: i.claims.list, Changed: i.changes.add,
			Source: func() remote.Options { return i.source.at(i.source.list()[n].Addr) },
			Notice: func(text string) { i.display.say("%s", text) },
		}
		c.Name, c.Claim = fmt.Sprint(i.Name, "-scan-", n), i.claims.claim
		followers = append(followers, scan.New(c))
	}
	return followers
}

func (s scanning) run(ctx context.Context) error { return s.each(ctx, (*scan.Follower).Run) }

func (s scanning) catchUp(ctx context.Context) error { return s.each(ctx, (*scan.Follower).CatchUp) }

func (s scanning) each(ctx context.Context, do func(*scan.Follower, context.Context) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, f := range s {
		group.Go(func() error { return do(f, ctx) })
	}
	return group.Wait()
}

func (s scanning) status() status {
	copying, following := status{task: "Copying all keys", unit: "keys"}, status{task: "Following", unit: "keys"}
	var pending int64
	var scans bool
	for _, f := range s {
		x := f.Status()
		if !x.Linked {
			return status{task: "Connecting to the source", unit: "keys"}
		}
		copying.done, copying.total = copying.done+min(x.Scanned, x.Total), copying.total+x.Total
		following.done, pending, scans = following.done+x.Copied, pending+int64(x.Pending), scans || x.Scanning
	}
	if scans && copying.total == 0 { // a task's total cannot change
		return status{task: "Connecting to the source", unit: "keys"}
	} else if scans {
		return copying
	}
	following.note = "lag " + humanize.Comma(pending) + " keys"
	return following
}
