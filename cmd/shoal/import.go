package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/progress"
)

// importFlags holds the flags of shoal import.
type importFlags struct {
	client  *nodeClient
	options load.Options
	check   bool
	live    liveFlags
}

func importCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "import SOURCE",
		Short: "Import the data of Redis or Valkey",
		Long: "Import the data of Redis or Valkey into a running cluster. SOURCE is a dump.rdb, an appendonly.aof, " +
			"an appendonlydir, the data directory that holds them, or the URL of a running server.\n\n" +
			"The files are read twice. Nothing is written if they are corrupt, or if they hold something that " +
			"cannot be imported and that --skip does not name.\n\n" +
			"A running server, redis://user:password@host:port or rediss:// for TLS, is followed until --finish or " +
			"--abort. For a Redis Cluster, name any of its nodes. After an interruption, repeat the command.",
		Example: "  shoal import dump.rdb --check\n  shoal import /var/lib/redis --at 10.0.0.1:6379\n" +
			"  shoal import appendonlydir --db 0=1 --skip modules\n" +
			"  shoal import redis://10.0.0.9:6379 --at 10.0.0.1:6379\n  shoal import --finish --freeze",
	}, 0, 1, "import takes one source, such as dump.rdb")
	i := &importFlags{client: addClientFlags(c)}
	f := c.Flags()
	f.Var(&i.options.Databases, "db", "import a database under another number, for example 0=1; may be repeated")
	f.Var(&i.options.Skip, "skip", "leave out this `class` of data instead of stopping; may be repeated: "+
		load.AllClasses.String())
	f.BoolVar(&i.options.Replace, "replace", false, "import into databases that already have keys, and overwrite "+
		"the keys and function libraries of the same name")
	f.BoolVar(&i.check, "check", false, "only report what would be imported; this needs no cluster")
	i.live.add(f)
	c.RunE = func(c *cobra.Command, args []string) error { return runImport(c, i, args) }
	return c
}

// connect completes the options with the cluster's address, credentials and limits.
func (i *importFlags) connect(c *cobra.Command) (err error) {
	redis.SetLogger(&logging.VoidLogger{}) // the importer reports failed connections itself
	if i.options.Target, err = i.client.connect(c.Context()); err != nil {
		return err
	}
	i.options.Waiting = func(cause error) { c.PrintErrln("Waiting for the cluster:", cause) }
	i.options.Limits, err = load.AskLimits(c.Context(), i.options.Target)
	return err
}

func (i *importFlags) importFiles(c *cobra.Command, path string) error {
	files, err := load.Open(path)
	if err != nil {
		return err
	}
	defer files.Close()
	if !i.check {
		if err := i.connect(c); err != nil {
			return err
		}
	}
	began, out := time.Now(), c.OutOrStdout()
	fmt.Fprintln(out, "Reading", strings.Join(files.Paths(), ", "))
	pass := func(task string, run func(context.Context, load.Options) (*load.Report, error)) (*load.Report, error) {
		meter, o := progress.New(c.ErrOrStderr(), task, files.Size(), progress.Bytes), i.options
		defer meter.Close()
		o.Progress = meter.Set
		return run(c.Context(), o)
	}
	planned, err := pass("Checking", files.Check)
	if err != nil {
		return err
	}
	if i.check {
		fmt.Fprintln(out, "Would import", planned.Summary())
		planned.WriteDetails(out)
		return planned.Err()
	}
	report, err := pass("Importing", func(ctx context.Context, o load.Options) (*load.Report, error) {
		return files.Import(ctx, o, planned)
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Imported %s in %v\n", report.Summary(), time.Since(began).Round(time.Millisecond))
	report.WriteDetails(out)
	return nil
}
