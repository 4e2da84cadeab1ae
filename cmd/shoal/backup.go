package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
	"shoal/resp"
)

// maxParallel is the most partitions that a backup reads at once. A node serves no more snapshots.
const maxParallel = 8

func backupCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "backup DEST",
		Short: "Save the running cluster to a directory or to S3",
		Long: "Save the running cluster as a new backup in DEST, which is a directory or s3://bucket/prefix. The " +
			"backup has all keys with their siblings and TTLs, the function libraries and the merge policies. " +
			"Its name is the time at which it began, so one DEST holds many backups. " +
			onlyClientFlagsFromEnvironment,
		Example: "  shoal backup /var/backups/shoal --keep 7 --verify\n  shoal backup s3://acme/shoal --at db1:6379\n" +
			"  shoal backup list /var/backups/shoal",
	}, 1, 1, "backup needs one destination: a directory or s3://bucket/prefix")
	r := backupRun{cluster: addRetryingClient(c)}
	r.stores = addStoreFlags(c, r.cluster.retryFor)
	f := c.Flags()
	f.StringVar(&r.stores.s3.Encryption, "s3-sse", "", "ask S3 for this server-side `encryption`: AES256 or aws:kms "+
		"(default: the bucket's)")
	f.StringVar(&r.stores.s3.KMSKey, "s3-sse-kms-key", "", "ID or ARN of the `key` for --s3-sse aws:kms (default: the "+
		"service's)")
	f.IntVar(&r.keep, "keep", 0, "after a success, keep only this `number` of the cluster's backups (default: all)")
	f.BoolVar(&r.options.Verify, "verify", false, "read everything back before the backup counts as complete")
	f.BoolVar(&r.options.Users, "users", false, "include the ACL users, with the hashes of their passwords")
	f.BoolVar(&r.options.Partial, "partial", false, partialUsage)
	f.IntVar(&r.options.Parallel, "parallel", 1, "`number` of partitions to read at once; more is faster, but slows "+
		"clients")
	c.RunE = r.run
	c.AddCommand(backupListCommand(), backupVerifyCommand())
	return c
}

// backupRun holds the flags of shoal backup.
type backupRun struct {
	cluster *retryingClient
	stores  *storeFlags
	options backup.TakeOptions
	keep    int
}

func (r *backupRun) run(c *cobra.Command, args []string) error {
	switch {
	case c.Flags().Changed("keep") && r.keep < 1:
		return wrong(errors.New("--keep must be at least 1; leave it out to keep all backups"))
	case r.options.Parallel < 1 || r.options.Parallel > maxParallel:
		return wrong(fmt.Errorf("--parallel must be from 1 to %d", maxParallel))
	}
	ctx, out := c.Context(), c.OutOrStdout()
	destination, err := r.stores.open(args[0])
	if err != nil {
		return err
	}
	cluster, err := r.cluster.connect(ctx, c.ErrOrStderr())
	if err != nil {
		return err
	}
	defer cluster.Close()
	r.options.Release, r.options.Progress = resp.ShoalVersion, c.ErrOrStderr()
	b, err := backup.Take(ctx, cluster, destination, r.options)
	if err != nil {
		return fmt.Errorf("no backup was made: %w", withPartialHint(interrupted(err)))
	}
	fmt.Fprintf(out, "Saved %s in %s: %s.\n", b, b.Ended.Sub(b.Began).Round(10*time.Millisecond), describeBackup(b))
	if b.Restoring != "" {
		fmt.Fprintf(out, "Warning: a restore into this cluster had not finished. Repeat it, or give it up by removing "+
			"%s.\n", b.Restoring)
	}
	switch warning := partialWarning(b); {
	case b.IsOnlyBehind():
		fmt.Fprintf(out, "%s It does not count as the last good backup, and displaces no good one.\n", warning)
	case warning != "":
		fmt.Fprintf(out, "%s It does not count as the last good backup, and no older one was removed.\n", warning)
		return nil
	default:
		if err = cluster.RecordBackup(ctx, b); err != nil {
			err = fmt.Errorf("the backup is complete, but the cluster has not recorded it: %w", err)
		}
	}
	if len(cluster.Importing) > 0 {
		fmt.Fprintln(out, importWarning(cluster, "backup"), "No older backup was removed.")
		return err
	}
	return errors.Join(err, r.prune(ctx, out, b))
}

// importWarning is for a backup or an export of a cluster that has an unfinished import.
func importWarning(cluster *backup.Cluster, copyName string) string {
	return fmt.Sprintf("Warning: an import into database %d has not finished, so the %s has only a part of it.",
		cluster.Importing[0], copyName)
}

func (r *backupRun) prune(ctx context.Context, out io.Writer, b *backup.Backup) error {
	if r.keep == 0 {
		return nil
	}
	pruned, err := b.Prune(ctx, r.keep)
	for _, name := range pruned.Removed {
		fmt.Fprintf(out, "Removed %s.\n", name)
	}
	for _, name := range pruned.Held {
		fmt.Fprintf(out, "Kept %s, because its restore has not finished.\n", name)
	}
	for _, name := range pruned.Larger {
		fmt.Fprintf(out, "Kept %s, because it has more than twice the keys of the newer backups.\n", name)
	}
	if err != nil {
		return fmt.Errorf("the backup is complete, but older ones cannot be removed: %w", err)
	}
	return nil
}

func describeBackup(b *backup.Backup) string {
	text := counted(b.Keys(), "key", "keys") + ", " + counted(int64(b.Libraries), "library", "libraries")
	if b.Policies > 0 {
		text += ", " + counted(int64(b.Policies), "merge policy", "merge policies")
	}
	if b.Users > 0 {
		text += ", " + counted(int64(b.Users), "user", "users")
	}
	return text + ", " + humanize.IBytes(uint64(b.Bytes()))
}

// partialWarning says what a backup may lack; "" if nothing.
func partialWarning(b *backup.Backup) string {
	partial, missing := b.Partial()
	switch {
	case b.IsGood():
		return ""
	case b.IsOnlyBehind():
		return sitesWarning(b.BehindSites())
	}
	return fmt.Sprintf("The backup is partial: of %d partitions, %d may lack acknowledged writes and %d are missing.",
		len(b.Partitions), partial-missing, missing)
}

func sitesWarning(partitions int) string {
	return fmt.Sprintf("Warning: %s may lack writes of other sites that had not crossed.",
		counted(int64(partitions), "partition", "partitions"))
}

func backupListCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use: "list DEST", Short: "List the backups in a destination, newest first",
	}, 1, 1, "backup list needs one destination: a directory or s3://bucket/prefix")
	stores := addStoreFlags(c, addRetryFlag(c))
	c.RunE = func(c *cobra.Command, args []string) error {
		destination, err := stores.open(args[0])
		if err != nil {
			return err
		}
		all, err := backup.List(c.Context(), destination)
		if err != nil {
			return interrupted(err)
		}
		if len(all) == 0 {
			return fmt.Errorf("there are no backups in %s", args[0])
		}
		return printBackups(c.OutOrStdout(), all)
	}
	return c
}

func printBackups(out io.Writer, all []backup.Listed) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tCLUSTER\tKEYS\tSIZE\tSTATE")
	for _, l := range all {
		switch b := l.Backup; {
		case l.Incomplete():
			fmt.Fprintf(table, "%s\t-\t-\t-\tincomplete\n", l.Name)
		case l.Err != nil:
			fmt.Fprintf(table, "%s\t-\t-\t-\tunreadable: %v\n", l.Name, l.Err)
		default:
			state := "complete"
			if partial, _ := b.Partial(); partial > 0 {
				state = "partial"
			} else if b.BehindSites() > 0 {
				state = "complete, but behind other sites"
			}
			fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%s\n",
				l.Name, b.Cluster.ID, b.Keys(), humanize.IBytes(uint64(b.Bytes())), state)
		}
	}
	return table.Flush()
}

func backupVerifyCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "verify SOURCE",
		Short: "Read a whole backup and check it, without a cluster",
		Long:  "Read a whole backup, check its checksums and decode every key. It needs no cluster. " + sourceHelp,
	}, 1, 1, "backup verify needs one source: a directory or s3://bucket/prefix")
	stores := addStoreFlags(c, addRetryFlag(c))
	cluster := c.Flags().String("cluster", "", clusterUsage+" (default: the newest of any cluster)")
	c.RunE = func(c *cobra.Command, args []string) error {
		source, err := stores.open(args[0])
		if err != nil {
			return err
		}
		return interrupted(verifyBackup(c, source, *cluster))
	}
	return c
}

func verifyBackup(c *cobra.Command, source store.Store, cluster string) (err error) {
	var b *backup.Backup
	if cluster == "" {
		b, err = backup.Open(c.Context(), source)
	} else {
		b, err = backup.Choose(c.Context(), source, cluster)
	}
	if err != nil {
		return withChoices(c.OutOrStdout(), err)
	}
	printReading(c.OutOrStdout(), b)
	if err := b.Verify(c.Context(), c.ErrOrStderr()); err != nil {
		return err
	}
	fmt.Fprintln(c.OutOrStdout(), "The backup is intact.")
	return nil
}
