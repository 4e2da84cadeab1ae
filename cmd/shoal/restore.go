package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/tool/backup"
	"shoal/ring"
)

func restoreCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "restore SOURCE",
		Short: "Write a backup into a running cluster of any size",
		Long: "Write the keys, function libraries and merge policies of a backup into a running cluster, which may " +
			"have any number of nodes and partitions. " + sourceHelp +
			" Keys that are not in the backup stay. Keys that exist stay " +
			"too, and make the exit status 1, unless --replace is given. The restore ends by checking that the " +
			"cluster has every key. " + onlyClientFlagsFromEnvironment,
		Example: "  shoal restore /var/backups/shoal\n  shoal restore s3://acme/shoal/2030-01-31T03-00-00.000Z " +
			"--replace\n  shoal restore /var/backups/shoal --match 'cart:*' --db 0=9",
	}, 1, 1, "restore needs one source: a directory or s3://bucket/prefix")
	r := restoreRun{cluster: addRetryingClient(c)}
	r.source = addSourceFlags(c, r.cluster.retryFor)
	f := c.Flags()
	f.BoolVar(&r.options.Replace, "replace", false, "overwrite keys, libraries, policies and users that exist")
	f.StringArrayVar(&r.options.Patterns, "match", nil, "restore only keys that match this glob `pattern`; may be "+
		"repeated")
	f.StringSliceVar(&r.databases, "db", nil, "restore only this `database`; 0=1 restores database 0 into database "+
		"1; may be repeated")
	f.BoolVar(&r.options.Functions, "functions", false, "restore the function libraries and merge policies "+
		"(default: true, but false with --match or --db)")
	f.BoolVar(&r.options.Users, "users", false, "restore the ACL users of a backup that was taken with --users")
	f.BoolVar(&r.options.SkipCorrupt, "partial", false, "accept a partial backup, and leave out corrupt files, "+
		"which makes the exit status 1")
	f.BoolVar(&r.options.IgnoreMaxMemory, "ignore-maxmemory", false, "begin although the keys do not seem to fit "+
		"under the cluster's maxmemory")
	f.IntVar(&r.options.Connections, "connections", 8, "`number` of connections that write at once")
	c.RunE = r.run
	return c
}

// restoreRun holds the flags of shoal restore.
type restoreRun struct {
	cluster   *retryingClient
	source    *sourceFlags
	options   backup.RestoreOptions
	databases []string
}

func (r *restoreRun) run(c *cobra.Command, args []string) (err error) {
	o := &r.options
	if o.Connections < 1 || o.Connections > backup.MaxConnections {
		return wrong(fmt.Errorf("--connections must be from 1 to %d", backup.MaxConnections))
	}
	if o.Databases, err = parseDatabaseMap(r.databases); err != nil {
		return wrong(err)
	}
	if !c.Flags().Changed("functions") {
		o.Functions = len(o.Patterns) == 0 && len(o.Databases) == 0
	}
	b, err := r.source.open(c, args[0], o.SkipCorrupt)
	if err != nil {
		return err
	}
	cluster, err := r.cluster.connect(c.Context(), c.ErrOrStderr())
	if err != nil {
		return err
	}
	defer cluster.Close()
	o.Progress = c.ErrOrStderr()
	o.OnUnprotected = func(cause error) {
		fmt.Fprintf(c.ErrOrStderr(), "Warning: --keep could remove this backup, because it cannot be marked as in use "+
			"(%v). Stop scheduled backups until the restore is complete.\n", cause)
	}
	for _, db := range o.Absent(b) {
		fmt.Fprintf(c.OutOrStdout(), "Warning: the backup has no keys of database %d, which --db selects.\n", db)
	}
	for _, db := range o.Weakened(b, cluster) {
		fmt.Fprintln(c.OutOrStdout(), weakenedWarning(db))
	}
	began := time.Now()
	report, err := backup.Restore(c.Context(), cluster, b, *o)
	if backup.LacksRoom(err) {
		return fmt.Errorf("nothing was restored: %w, or add --ignore-maxmemory", err)
	}
	printRestored(c.OutOrStdout(), report, time.Since(began))
	switch {
	case backup.IsOutOfMemory(err):
		return fmt.Errorf("%s. Raise maxmemory on every node, and restore again with --replace",
			strings.TrimSuffix(err.Error(), "."))
	case backup.IsCorrupt(err):
		return fmt.Errorf("%w. Name another backup, or add --partial to restore the other files", err)
	case err != nil && report.Keys.Restored > 0:
		return fmt.Errorf("%w. To finish, remove the cause and restore again with --replace", interrupted(err))
	case err != nil:
		return interrupted(err)
	case report.IsEmpty() && !r.source.allowEmpty:
		return errors.New("the restore selects no key of the backup: correct --match or --db, or add --allow-empty")
	}
	printChecked(c.OutOrStdout(), report.Checked)
	return errors.Join(missingError(report.Checked), skippedError(report), keptError(report))
}

// weakenedWarning is about a merging database that gets the keys of a strong one.
func weakenedWarning(db int) string {
	remedy := fmt.Sprintf(`run "shoal strong on %d"`, db)
	if db == 0 {
		remedy = "restore into a cluster that was founded with --standalone"
	}
	return fmt.Sprintf("Warning: database %d is not strong here, but gets the keys of one that was. If its "+
		"application needs strong consistency, %s.", db, remedy)
}

func parseDatabaseMap(values []string) (map[int]int, error) {
	targets, used := map[int]int{}, map[int]bool{}
	for _, value := range values {
		source, target, mapped := strings.Cut(value, "=")
		if !mapped {
			target = source
		}
		from, fromErr := strconv.Atoi(source)
		to, toErr := strconv.Atoi(target)
		if fromErr != nil || toErr != nil || min(from, to) < 0 || max(from, to) >= ring.Databases {
			return nil, fmt.Errorf("--db %s: give a database from 0 to %d, or two as in 0=1", value, ring.Databases-1)
		}
		if _, twice := targets[from]; twice || used[to] {
			return nil, fmt.Errorf("--db %s: a database can be the source or the target only once", value)
		}
		targets[from], used[to] = to, true
	}
	return targets, nil
}
