package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"shoal/internal/snapshot"
	"shoal/internal/tool/progress"
	"shoal/internal/tool/remote"
)

// missingAfter is how long a partial backup waits for absent owners, once for all partitions.
const missingAfter = 10 * time.Second

// noOwnerError is a node's explanation of why no owner can take a snapshot.
type noOwnerError string

func (e noOwnerError) Error() string { return string(e) }

// TooFewOwners reports whether an error says that a partition has too few reachable owners.
func TooFewOwners(err error) bool { return errors.As(err, new(noOwnerError)) }

// fetch takes a snapshot of a partition and writes it as a file with put, which it calls again after a node has
// failed. With partial it accepts a snapshot of too few owners, and none at all if no owner is reachable. It
// counts the keys on meter.
func (c *Cluster) fetch(
	ctx context.Context, partition int, partial bool, meter *progress.Meter,
	put func(write func(io.Writer) error) error,
) (p Partition, err error) {
	unowned := 0
	err = c.retry(ctx, func(node remote.Options) error {
		if err := c.confirm(ctx, node); err != nil {
			return err
		}
		entries, err := remote.Snapshots{Options: node}.Open(ctx, partition, partial)
		switch {
		case err == nil:
			defer entries.Close()
			p, err = save(ctx, entries, partial, meter, put)
			return err
		case !hasCode(err, "TRYAGAIN"):
			return err
		}
		unowned++
		if partial && c.hasWaitedForOwners() && unowned >= minAttempts {
			p = Partition{Header: snapshot.Header{Partition: partition, Partial: true}, Missing: true}
			return nil
		}
		return noOwnerError(strings.TrimPrefix(err.Error(), "TRYAGAIN "))
	})
	return p, err
}

// save writes a snapshot with put. Only a failure of the snapshot may be retried.
func save(
	ctx context.Context, s *remote.Snapshot, partial bool, meter *progress.Meter, put func(func(io.Writer) error) error,
) (p Partition, err error) {
	var keys int64
	entries := &watchedReader{Reader: cancellable{ctx, s}}
	err = put(func(out io.Writer) (err error) {
		p, err = writePartition(out, s.Header, entries, snapshot.ImportFilter{Partial: partial}, func() {
			keys++
			meter.Add(1)
		})
		return err
	})
	if err != nil {
		meter.Add(-keys) // a retry counts them again
	}
	switch {
	case entries.err != nil: // not wrapped, because a new snapshot can succeed whatever the node has replied
		return p, fmt.Errorf("partition %d: %v", s.Partition, entries.err)
	case err != nil:
		return p, stopError{err}
	}
	return p, nil
}

func (c *Cluster) hasWaitedForOwners() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.firstUnowned.IsZero() {
		c.firstUnowned = time.Now()
	}
	return time.Since(c.firstUnowned) >= min(missingAfter, c.patience)
}

// hasGivenUpOn reports whether a partial backup no longer waits for a node. Probing it again for each partition without
// an owner would take minutes.
func (c *Cluster) hasGivenUpOn(addr string) bool {
	c.mu.Lock()
	isAbsent := c.silent[addr] && !c.firstUnowned.IsZero()
	c.mu.Unlock()
	return isAbsent && c.hasWaitedForOwners()
}

// PatienceFor returns for how long a step that has failed for a cause is retried.
func (c *Cluster) PatienceFor(cause error) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if TooFewOwners(cause) && !c.firstUnowned.IsZero() {
		return min(missingAfter, c.patience)
	}
	return c.patience
}
