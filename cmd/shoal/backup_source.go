package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
)

const (
	sourceHelp = "SOURCE is a directory or s3://bucket/prefix. It is either one backup, or a destination of shoal " +
		"backup, in which case the newest finished backup is used."
	clusterUsage = "use the newest backup of the cluster with this `ID`, which shoal backup list shows"
)

// sourceFlags says which backup shoal restore and shoal export read.
type sourceFlags struct {
	stores     *storeFlags
	cluster    string
	allowEmpty bool
}

func addSourceFlags(c *cobra.Command, retryFor *time.Duration) *sourceFlags {
	s := &sourceFlags{stores: addStoreFlags(c, retryFor)}
	c.Flags().StringVar(&s.cluster, "cluster", "", clusterUsage+"; needed if there are backups of several clusters")
	c.Flags().BoolVar(&s.allowEmpty, "allow-empty", false, "accept a backup or a selection that has no keys")
	return s
}

// open finds the backup that a source means, and says which it is.
func (s *sourceFlags) open(c *cobra.Command, source string, acceptPartial bool) (*backup.Backup, error) {
	opened, err := s.stores.open(source)
	if err != nil {
		return nil, err
	}
	b, err := backup.Choose(c.Context(), opened, s.cluster)
	if err != nil {
		return nil, withChoices(c.OutOrStdout(), interrupted(err))
	}
	printReading(c.OutOrStdout(), b)
	switch partial, _ := b.Partial(); {
	case partial > 0 && !acceptPartial:
		return nil, partialError(c.Context(), opened, b)
	case b.Keys() == 0 && !s.allowEmpty:
		return nil, errors.New("the backup has no keys: name another one from shoal backup list, or add --allow-empty")
	}
	return b, nil
}

// partialError refuses a partial backup, and names a better one if its source has any.
func partialError(ctx context.Context, source store.Store, partial *backup.Backup) error {
	all, _ := backup.List(ctx, source) // only the advice depends on it
	for _, l := range all {
		if b := l.Backup; b != nil && b.IsGood() && b.Keys() > 0 && b.Cluster.ID == partial.Cluster.ID {
			return fmt.Errorf("the backup is partial: name %s, which is the newest good one and has %s, or add "+
				"--partial", b, counted(b.Keys(), "key", "keys"))
		}
	}
	return errors.New("the backup is partial: add --partial, or name another one from shoal backup list")
}

// withChoices lists the clusters if an error asks for one of them, and adds the remedy.
func withChoices(out io.Writer, err error) error {
	var choice backup.ChoiceError
	if !errors.As(err, &choice) {
		return err
	}
	fmt.Fprintln(out, "The newest backup of each cluster:")
	if err := printBackups(out, choice.Newest); err != nil {
		return err
	}
	return fmt.Errorf("%w: choose a cluster from the list with --cluster ID, or give the path of one backup", err)
}

func printReading(out io.Writer, b *backup.Backup) {
	fmt.Fprintf(out, "Reading %s, begun %s: %s.\n", b, humanize.Time(b.Began), describeBackup(b))
	if warning := partialWarning(b); warning != "" {
		fmt.Fprintln(out, warning)
	}
}
