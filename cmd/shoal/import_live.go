package main

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/internal/tool/migrate/follow"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/survey"
	"shoal/internal/tool/remote"
	"shoal/resp"
)

const minSpoolSize = 1 << 20

// liveFlags holds the flags of shoal import that concern a running source.
type liveFlags struct {
	flags *pflag.FlagSet

	source                        redisFlags
	state, spoolSize              string
	finish, freeze, frozen, abort bool
	allowLoss                     bool
}

func (l *liveFlags) add(to *pflag.FlagSet) {
	f := pflag.NewFlagSet("live", pflag.ContinueOnError)
	f.StringVar(&l.state, "state", "shoal-import", "`directory` for the progress, snapshot and spool of a live import")
	f.StringVar(&l.spoolSize, "spool-size", "4GiB", "`bytes` of commands that may wait in the state directory")
	l.source.add(f)
	f.BoolVar(&l.finish, "finish", false, "cut over: compare all keys, ask for a write freeze, and end the import")
	f.BoolVar(&l.freeze, "freeze", false, "with --finish: freeze the source at the right moment, by CONFIG SET")
	f.BoolVar(&l.frozen, "frozen", false, "with --finish: all clients that write to the source have been stopped")
	f.BoolVar(&l.abort, "abort", false, "give up a live import, and let clients write to its databases")
	f.BoolVar(&l.allowLoss, "allow-loss", false, "copy a running source again although it has lost most of its keys, "+
		"which deletes them in the cluster too")
	l.flags = f
	to.AddFlagSet(f)
}

// runImport chooses between a file and a running source.
func runImport(c *cobra.Command, i *importFlags, args []string) error {
	l := &i.live
	if len(args) == 0 && !l.finish && !l.abort {
		if i.options.SetAside != "" && !i.check {
			return i.decideLeftovers(c)
		}
		return wrong(errors.New("import needs one source, such as dump.rdb or redis://host:6379"))
	}
	if len(args) == 0 || strings.Contains(args[0], "://") && !strings.HasPrefix(args[0], s3Scheme) {
		return i.live.source.withCertificateHint(importLive(c, i, args))
	}
	var err error
	l.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			err = wrong(fmt.Errorf("--%s is for a running source, such as redis://host:6379", f.Name))
		}
	})
	if err != nil {
		return err
	}
	return i.importFiles(c, args[0])
}

func importLive(c *cobra.Command, i *importFlags, args []string) error {
	redis.SetLogger(&logging.VoidLogger{}) // the importer reports failed connections itself
	o, err := i.live.options(args, &i.options)
	switch {
	case err != nil:
		return wrong(err)
	case i.check && (i.live.finish || i.live.abort):
		return wrong(errors.New("--check excludes --finish and --abort"))
	case i.check:
		return checkLive(c, o.Source, i.options)
	case i.options.Partial:
		return wrong(errors.New("--partial is for files"))
	case i.options.SetAside != "":
		return wrong(errors.New("--set-aside is for files"))
	case i.options.Replace:
		return wrong(errors.New("--replace is for files: a live import needs empty databases"))
	}
	o.Out = c.OutOrStdout()
	if o.Finish != "" {
		if err := i.checkTarget(c, o.Dir); err != nil {
			return err
		}
		err := follow.RequestFinish(c.Context(), o.Dir, o.Finish, o.Out)
		if !errors.Is(err, follow.ErrNoFollower) {
			return err
		} else if len(args) == 0 {
			return fmt.Errorf("%w: check --state, or add --finish to the command that began the import", err)
		}
	}
	if err := i.connect(c); err != nil {
		return err
	}
	o.Options = i.options
	o.TargetFlags = i.client.givenFlags()
	o.AllowLoss = i.live.allowLoss
	if i.live.abort {
		return follow.Abort(c.Context(), o)
	}
	return follow.Run(c.Context(), o)
}

// checkTarget refuses --finish with the address of another cluster. The running importer performs the cut-over and
// names its cluster, so an address that cannot be asked is no obstacle.
func (i *importFlags) checkTarget(c *cobra.Command, dir string) error {
	if err := fromEnvironment(i.client.flags); err != nil {
		return wrong(err)
	}
	if !i.client.flags.Changed("at") {
		return nil
	}
	target, err := i.client.connect(c.Context())
	if err != nil {
		c.PrintErrf("Warning: cannot check that %s belongs to the import's cluster: %v\n", i.client.at, err)
		return nil
	}
	return follow.CheckTarget(c.Context(), dir, target)
}

// checkLive reports what an import of a running source would meet.
func checkLive(c *cobra.Command, source remote.Options, o load.Options) error {
	shards, err := follow.Shards(c.Context(), source)
	if err != nil {
		return err
	}
	commands := resp.Commands()
	supports := func(name string) bool {
		name, subcommand, _ := strings.Cut(name, "|")
		command := commands.Lookup([]byte(name))
		return command != nil && (subcommand == "" || len(command.Subcommands) == 0 ||
			command.Subcommand([]byte(subcommand)) != nil)
	}
	report, err := survey.Run(c.Context(), survey.Options{Options: o, Source: shards, Supports: supports})
	if err != nil {
		return err
	}
	report.Write(c.OutOrStdout())
	return report.Err()
}

func (l *liveFlags) options(args []string, selection *load.Options) (o follow.Options, err error) {
	switch {
	case l.abort && l.finish:
		return o, errors.New("--abort and --finish exclude each other")
	case l.freeze && l.frozen:
		return o, errors.New("--freeze and --frozen exclude each other")
	case (l.freeze || l.frozen) && !l.finish:
		return o, errors.New("--freeze and --frozen need --finish")
	case l.freeze:
		o.Finish = follow.Freeze
	case l.frozen:
		o.Finish = follow.Frozen
	case l.finish:
		o.Finish = follow.AwaitFreeze
	}
	size, err := humanize.ParseBytes(l.spoolSize)
	if err != nil || size < minSpoolSize || size > math.MaxInt64 {
		return o, fmt.Errorf("--spool-size must be a size of at least 1MiB, such as 4GiB, not %q", l.spoolSize)
	}
	o.Dir, o.SpoolSize = l.state, int64(size)
	if len(args) > 0 {
		o.Source, err = l.source.parse(args[0], selection)
	}
	return o, err
}
