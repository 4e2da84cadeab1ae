package main

import (
	"errors"
	"fmt"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/follow"
	"shoal/internal/tool/migrate/load"
)

// maxDifferences is how many differences shoal compare lists.
const maxDifferences = 1000

func compareCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "compare URL",
		Short: "Compare a running Redis or Valkey with the cluster",
		Long: "Compare the keys and function libraries of a running Redis or Valkey with those of the cluster, by " +
			"content, and list the differences. Nothing is written. The exit status is 1 if anything differs, as " +
			"a key does that changes meanwhile. Give --db, --match and --skip as for the import.",
		Example: "  shoal compare redis://10.0.0.9:6379 --at 10.0.0.1:6379",
	}, 1, 1, "compare needs one source, such as redis://host:6379")
	r := &compareRun{client: addClientFlags(c), options: compare.Options{Deliveries: true}}
	addSelectionFlags(c.Flags(), &r.options.Options)
	r.source.add(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error { return r.source.withCertificateHint(r.run(c, args[0])) }
	return c
}

// compareRun holds the flags of shoal compare.
type compareRun struct {
	client  *nodeClient
	source  redisFlags
	options compare.Options
}

func (r *compareRun) connect(c *cobra.Command, url string) error {
	logging.Disable() // errors that last are returned
	source, err := r.source.parse(url, &r.options.Options)
	if err != nil {
		return wrong(err)
	}
	if r.options.Target, err = r.client.connect(c.Context()); err != nil {
		return err
	}
	if r.options.Limits, err = load.AskLimits(c.Context(), r.options.Target); err != nil {
		return err
	}
	r.options.Source, err = follow.Shards(c.Context(), source)
	return err
}

func (r *compareRun) run(c *cobra.Command, url string) error {
	if err := r.connect(c, url); err != nil {
		return err
	}
	out := c.OutOrStdout()
	listed, unlisted := map[compare.Key]bool{}, false
	compared, err := compare.All(c.Context(), r.options, func(d compare.Difference) {
		switch {
		case listed[d.Key]:
		case len(listed) == maxDifferences:
			unlisted = true
		default:
			listed[d.Key] = true
			fmt.Fprintln(out, d)
		}
	})
	if err != nil {
		return err
	}
	libraries, err := compare.Libraries(c.Context(), r.options)
	if err != nil {
		return err
	}
	for _, difference := range libraries {
		fmt.Fprintln(out, difference)
	}
	switch n := len(listed) + len(libraries); {
	case unlisted:
		return fmt.Errorf("the cluster differs from the source: only the first %d keys are listed", maxDifferences)
	case n > 0:
		return fmt.Errorf("the cluster differs from the source (differences: %d)", n)
	case compared == 0 && !r.options.AllowEmpty:
		return errors.New("the source has no keys to compare: check that it is the right one, or add --allow-empty")
	}
	fmt.Fprintf(out, "Compared %s keys: no differences.\n", humanize.Comma(compared))
	return nil
}
