package follow

import (
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
	"golang.org/x/sync/errgroup"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/scan"
	"shoal/internal/tool/remote"
)

// scanning is the feed of a source that forbids PSYNC. It has one follower for each shard.
type scanning []*scan.Follower

func (i *importer) scanning() feed {
	var followers scanning
	for n := range i.source.list() {
		followers = append(followers, scan.New(i.scanConfig("-scan-", n)))
	}
	return followers
}

// scanConfig describes how the keys of a shard are copied, on connections that are named after a role.
func (i *importer) scanConfig(role string, shard int) scan.Config {
	c := scan.Config{
		Options: i.Options.Options, Owns: i.source.list()[shard].owner(),
		Claimed: i.claims.list, Changed: i.changes.add, ChangeLibraries: i.libraries.change,
		Source: func() remote.Options { return i.source.at(i.source.list()[shard].Addr) },
		Notice: func(text string) { i.display.say("%s", text) },
	}
	c.Name, c.Claim = fmt.Sprint(i.Name, role, shard), i.claims.claim
	return c
}

// recopy copies keys from the source, beside the feed. A copy of a key that is changing may end up wrong.
func (i *importer) recopy(ctx context.Context, keys []compare.Key) error {
	byDB := map[int][]string{}
	for _, k := range keys {
		byDB[k.DB] = append(byDB[k.DB], k.Name)
	}
	for n := range i.source.list() {
		c := i.scanConfig("-recopy-", n)
		c.Changed = func(int, []byte) {} // the keys are compared again in any case
		if err := scan.Copy(ctx, c, byDB); err != nil {
			return err
		}
	}
	return nil
}

func (s scanning) mayMissChanges() bool {
	return slices.ContainsFunc(s, (*scan.Follower).MayMissChanges)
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
