package main

import (
	"context"
	"errors"
	"fmt"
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
	stores  *storeFlags
}

func importCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "import SOURCE",
		Short: "Import the data of Redis or Valkey",
		Long: "Import the data of Redis or Valkey into a running cluster. SOURCE is a dump.rdb, an appendonly.aof, " +
			"an appendonlydir, the data directory that holds them, a directory with the dumps of all shards of a " +
			"Redis Cluster, or the URL of a running server. Files may be compressed with gzip or zstd, and may be " +
			"at s3://bucket/key. A SOURCE of - reads standard input.\n\n" +
			"The files are read twice. Nothing is written if they are corrupt, or if they hold something that " +
			"cannot be imported and that --skip does not name.\n\n" +
			"A running server, redis://user:password@host:port or rediss:// for TLS, is followed until --finish or " +
			"--abort. For a Redis Cluster, name any of its nodes. A URL that ends in /2 selects database 2. After an " +
			"interruption, repeat the command.",
		Example: "  shoal import dump.rdb --check\n  shoal import /var/lib/redis --at 10.0.0.1:6379\n" +
			"  shoal import appendonlydir --db 0=1 --skip modules\n" +
			"  shoal import redis://10.0.0.9:6379 --at 10.0.0.1:6379\n  shoal import --finish --freeze",
	}, 0, 1, "import takes one source, such as dump.rdb")
	i := &importFlags{client: addClientFlags(c), stores: addStoreFlags(c, new(bucketPatience))}
	f := c.Flags()
	addSelectionFlags(f, &i.options)
	f.BoolVar(&i.options.Partial, "partial", false, "accept one file of an appendonlydir, the files of only some "+
		"shards, or dumps of shards that were taken at different times")
	f.BoolVar(&i.options.Replace, "replace", false, "import into databases that already have keys, and overwrite "+
		"the keys and function libraries of the same name")
	f.Var(&i.options.SetAside, "set-aside", "`decision` about the keys that a killed import has set aside: put-back, "+
		"which undoes later writes to them, or discard; this needs no source")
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
	if i.options.Limits, err = load.AskLimits(c.Context(), i.options.Target); err != nil {
		return err
	}
	i.options.Layout = load.AskLayout(c.Context(), i.options.Target)
	return nil
}

// decideLeftovers serves --set-aside without a source.
func (i *importFlags) decideLeftovers(c *cobra.Command) error {
	if len(i.options.Databases) > 0 || len(i.options.Match) > 0 {
		return wrong(errors.New("--set-aside without a source applies to all databases and keys: leave out --db and " +
			"--match"))
	}
	if err := i.connect(c); err != nil {
		return err
	}
	decided, err := load.DecideLeftovers(c.Context(), i.options)
	if err != nil {
		return err
	}
	stillImporting := fmt.Sprintf("the databases %v are still under import, and read-only: if no importer is running, "+
		"send IMPORT END", decided.Importing)
	if !decided.Found && len(decided.Importing) > 0 {
		return errors.New("no keys are set aside, but " + stillImporting)
	}
	done := "Put back"
	if i.options.SetAside == load.Discard {
		done = "Discarded"
	}
	fmt.Fprintf(c.OutOrStdout(), "%s %s that an import had set aside. Other keys that it has written stay: for an "+
		"exact copy, delete them before you import again.\n", done, counted(decided.Keys, "key", "keys"))
	if len(decided.Importing) > 0 {
		fmt.Fprintf(c.OutOrStdout(), "Warning: %s.\n", stillImporting)
	}
	return nil
}

func (i *importFlags) importFiles(c *cobra.Command, source string) error {
	files, err := i.open(c, source)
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
	fmt.Fprintln(out, "Reading", files)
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
		withdraw := offerExit(ctx, c.ErrOrStderr())
		defer withdraw()
		return files.Import(ctx, o, planned)
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Imported %s in %v\n", report.Summary(), time.Since(began).Round(time.Millisecond))
	report.WriteDetails(out)
	return nil
}
