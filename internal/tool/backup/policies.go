package backup

import (
	"context"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/remote"
)

// policies returns the merge policies by pattern. The text of each is what follows the pattern in CONFLICTS POLICY SET.
func (c *Cluster) policies(ctx context.Context) (definitions, error) {
	var list []any
	err := c.retry(ctx, func(node remote.Options) (err error) {
		list, err = c.client(node, 0).Do(ctx, "CONFLICTS", "POLICY", "LIST").Slice()
		return err
	})
	if redis.HasErrorPrefix(err, "unknown command") { // an older release, which has no policies
		return nil, nil
	}
	all := definitions{}
	for _, entry := range list {
		words, err := redis.NewCmdResult(entry, nil).StringSlice()
		if err != nil || len(words) < 2 {
			return nil, fmt.Errorf("unexpected reply to CONFLICTS POLICY LIST: %.100q", entry)
		}
		all[words[0]] = strings.Join(words[1:], " ")
	}
	return all, err
}

func (c *Cluster) readPolicies(ctx context.Context) ([]definition, error) {
	all, err := c.policies(ctx)
	if err != nil {
		return nil, fmt.Errorf("merge policies: %w", err)
	}
	return all.sorted(), nil
}

// restorePolicies leaves out a policy whose function does not exist, and returns the reason for each of those. A
// library can be deleted while a policy names its function, and a backup of that state must still be restorable.
func (c *Cluster) restorePolicies(
	ctx context.Context, saved []definition, replace bool,
) (count Count, skipped []error, err error) {
	live, err := c.policies(ctx)
	if err != nil {
		return count, nil, err
	}
	count, err = restoreDefinitions(saved, live, replace, func(d definition) error {
		args := []any{"CONFLICTS", "POLICY", "SET", d.Name}
		for word := range strings.FieldsSeq(string(d.Text)) {
			args = append(args, word)
		}
		err := c.do(ctx, args...)
		if redis.HasErrorPrefix(err, "Function not found") {
			skipped = append(skipped, fmt.Errorf("the merge policy for %q, whose function does not exist", d.Name))
			return nil
		}
		return err
	})
	count.Restored -= int64(len(skipped))
	return count, skipped, err
}
