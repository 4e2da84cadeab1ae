package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"shoal/internal/rdb"
	"shoal/internal/tool/backup"
	"shoal/resp"
	"shoal/ring"
)

// flavors are the values of --field-ttls.
var flavors = map[string]rdb.Flavor{"redis": rdb.ForRedis, "valkey": rdb.ForValkey, "drop": rdb.WithoutFieldTTLs}

func exportCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "export FILE",
		Short: "Write the cluster or a backup as an RDB file for Redis or Valkey",
		Long: "Write all databases and function libraries as an RDB file that Redis 7.0 or later and Valkey load. " +
			"Where a key has siblings, the file has the value that reads show. FILE is replaced only when the new " +
			"one is complete. For a Redis Cluster, --shards or --shard-slots writes a file for each shard: dump.rdb " +
			"becomes dump-1.rdb, dump-2.rdb and so on. " + onlyClientFlagsFromEnvironment,
		Example: "  shoal export dump.rdb --at db1:6379\n  shoal export dump.rdb --from s3://acme/shoal\n" +
			"  shoal export dump.rdb --shards 3",
	}, 1, 1, "export needs the name of one file to write")
	r := exportRun{cluster: addRetryingClient(c)}
	r.source = addSourceFlags(c, r.cluster.retryFor)
	f := c.Flags()
	f.StringVar(&r.from, "from", "", "read this `backup`, or the newest one in this destination, instead of a cluster")
	f.StringVar(&r.fieldTTLs, "field-ttls", "redis", "`form` of the TTLs of hash fields: redis for Redis 7.4 or "+
		"later, valkey for Valkey 9 or later, or drop for any server")
	f.BoolVar(&r.options.Partial, "partial", false, partialUsage+"; with --from, accept a partial backup")
	f.IntVar(&r.shards, "shards", 0, "write a file for each of this `number` of shards, with the slots that "+
		"redis-cli --cluster create assigns")
	f.StringArrayVar(&r.shardSlots, "shard-slots", nil, "write a file for a shard with these `slots`, such as "+
		"0-5460,8000; repeat it for each shard")
	f.IntVar(&r.database, "db", 0, "write only this `database`, as database 0 (default: all databases)")
	c.RunE = r.run
	return c
}

// exportRun holds the flags of shoal export.
type exportRun struct {
	cluster          *retryingClient
	source           *sourceFlags
	options          backup.ExportOptions
	from, fieldTTLs  string
	shards, database int
	shardSlots       []string
}

func (r *exportRun) run(c *cobra.Command, args []string) error {
	flavor, known := flavors[r.fieldTTLs]
	switch {
	case !known:
		return wrong(errors.New("--field-ttls must be redis, valkey or drop"))
	case r.source.cluster != "" && !c.Flags().Changed("from"):
		return wrong(errors.New("--cluster chooses among backups, so it needs --from; --at names a running cluster"))
	case args[0] == "-" || args[0] == "":
		return wrong(errors.New("export needs the name of a file; redis-cli --rdb - writes to standard output"))
	}
	if err := r.chooseLayout(c); err != nil {
		return wrong(err)
	}
	r.options.Flavor, r.options.Release, r.options.Progress = flavor, resp.ShoalVersion, c.ErrOrStderr()
	x, err := r.export(c, args[0])
	if err != nil {
		return withPartialHint(interrupted(err))
	}
	printExported(c.OutOrStdout(), x, flavor)
	return nil
}

// chooseLayout sets the options that say which keys go to which file.
func (r *exportRun) chooseLayout(c *cobra.Command) (err error) {
	r.options.AllowEmpty = r.source.allowEmpty
	if c.Flags().Changed("db") {
		r.options.Database = &r.database
	}
	switch even := c.Flags().Changed("shards"); {
	case r.database < 0 || r.database >= ring.Databases:
		return fmt.Errorf("--db must be from 0 to %d", ring.Databases-1)
	case even && len(r.shardSlots) > 0:
		return errors.New("give either --shards or --shard-slots")
	case even:
		r.options.Shards, err = backup.EvenShards(r.shards)
	case len(r.shardSlots) > 0:
		r.options.Shards, err = backup.ParseShards(r.shardSlots)
	}
	return err
}

func (r *exportRun) export(c *cobra.Command, path string) (backup.Exported, error) {
	if c.Flags().Changed("from") {
		b, err := r.source.open(c, r.from, r.options.Partial)
		if err != nil {
			return backup.Exported{}, err
		}
		return b.Export(c.Context(), path, r.options)
	}
	cluster, err := r.cluster.connect(c.Context(), c.ErrOrStderr())
	if err != nil {
		return backup.Exported{}, err
	}
	defer cluster.Close()
	if len(cluster.Importing) > 0 {
		fmt.Fprintln(c.OutOrStdout(), importWarning(cluster, "export"))
	}
	return cluster.Export(c.Context(), path, r.options)
}

func printExported(out io.Writer, x backup.Exported, flavor rdb.Flavor) {
	written := x.Files[0].Path
	if x.Files[0].Slots != "" {
		written = counted(int64(len(x.Files)), "file", "files")
		for _, file := range x.Files {
			fmt.Fprintf(out, "%s: slots %s, %s\n", file.Path, file.Slots, counted(file.Keys, "key", "keys"))
		}
	}
	fmt.Fprintf(out, "Wrote %s: %s, %s. Left out %s.\n", written, counted(x.Keys, "key", "keys"),
		counted(int64(x.Libraries), "library", "libraries"), counted(x.Siblings, "sibling", "siblings"))
	switch hashes := counted(x.FieldTTLs, "hash", "hashes"); {
	case x.FieldTTLs > 0 && flavor == rdb.ForRedis:
		fmt.Fprintf(out, "Only Redis 7.4 or later loads the field TTLs of %s. For other servers, see --field-ttls.\n",
			hashes)
	case x.FieldTTLs > 0 && flavor == rdb.WithoutFieldTTLs:
		fmt.Fprintf(out, "Dropped the field TTLs of %s. Those fields never expire.\n", hashes)
	}
	if x.Partial > 0 {
		fmt.Fprintf(out, "The file is partial: %s may lack acknowledged writes.\n",
			counted(int64(x.Partial), "partition", "partitions"))
	}
	if x.BehindSites > 0 {
		fmt.Fprintln(out, sitesWarning(x.BehindSites))
	}
}
