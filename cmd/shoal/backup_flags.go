package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
)

// This file has what shoal backup, restore and export share.

const (
	partialUsage = "go on if too few owners of a partition are reachable, or an import has set keys aside, although " +
		"acknowledged writes may then be missing"
	onlyClientFlagsFromEnvironment = "Only --at and the password and TLS flags can be given as SHOAL_ variables."
)

// addRetryFlag adds --retry-for, which applies to the cluster and to S3.
func addRetryFlag(c *cobra.Command) *time.Duration {
	return c.Flags().Duration("retry-for", 2*time.Minute, "`time` for which a step is retried after a node or the S3 "+
		"service has failed")
}

var errNegativeRetry = wrong(errors.New("--retry-for cannot be negative"))

// retryingClient says how to reach a cluster, and how long to wait for it.
type retryingClient struct {
	node     *nodeClient
	retryFor *time.Duration
}

func addRetryingClient(c *cobra.Command) *retryingClient {
	return &retryingClient{node: addClientFlags(c), retryFor: addRetryFlag(c)}
}

func (f *retryingClient) connect(ctx context.Context, notes io.Writer) (*backup.Cluster, error) {
	if *f.retryFor < 0 {
		return nil, errNegativeRetry
	}
	logging.Disable() // errors that last are returned, and the others are retried
	node, err := f.node.connect(ctx)
	if err != nil {
		return nil, err
	}
	cluster, err := backup.Connect(ctx, node, *f.retryFor)
	if err != nil {
		return nil, err
	}
	cluster.OnRetry = func(cause error) {
		fmt.Fprintf(notes, "Retrying for up to %v: %v\n", cluster.PatienceFor(cause), cause)
	}
	return cluster, nil
}

// storeFlags says how to reach the place of the backups.
type storeFlags struct {
	s3       store.S3Options
	retryFor *time.Duration
}

func addStoreFlags(c *cobra.Command, retryFor *time.Duration) *storeFlags {
	s, f := &storeFlags{retryFor: retryFor}, c.Flags()
	s.s3.Waiting = func(cause error, limit time.Duration) {
		fmt.Fprintf(c.ErrOrStderr(), "S3 is unavailable, so the request is retried for up to %s: %v\n", limit, cause)
	}
	f.StringVar(&s.s3.Endpoint, "s3-endpoint", "", "`URL` of an S3-compatible service (default: AWS_ENDPOINT_URL_S3, "+
		"AWS_ENDPOINT_URL, or Amazon S3)")
	f.StringVar(&s.s3.Region, "s3-region", "", "`region` of the bucket (default: AWS_REGION, AWS_DEFAULT_REGION, or "+
		"what the service reports)")
	f.StringVar(&s.s3.CredentialsFile, "s3-credentials-file", "", "`file` in the format of ~/.aws/credentials "+
		"(default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the usual files)")
	f.StringVar(&s.s3.Profile, "s3-profile", "", "`profile` in the credentials file (default: AWS_PROFILE, or default)")
	f.BoolVar(&s.s3.Role, "s3-role", false, "use the credentials of the machine's, task's or pod's IAM role")
	return s
}

func (s *storeFlags) open(location string) (store.Store, error) {
	if *s.retryFor < 0 {
		return nil, errNegativeRetry
	}
	s.s3.RetryFor = *s.retryFor
	opened, err := store.Open(location, s.s3)
	return opened, wrong(err)
}

// withPartialHint adds the remedy to an error that says that too few owners are reachable.
func withPartialHint(err error) error {
	if backup.TooFewOwners(err) {
		return fmt.Errorf("%w. Start the nodes that are down, or add --partial", err)
	}
	return err
}

// interrupted rewords the error that a signal causes.
func interrupted(err error) error {
	if errors.Is(err, context.Canceled) {
		return errors.New("interrupted")
	}
	return err
}

// counted returns a number with its noun.
func counted(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return humanize.Comma(n) + " " + many
}
