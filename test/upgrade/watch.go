package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// eventually calls try until it succeeds, for up to a minute.
func eventually(what string, try func() error) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		err := try()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("gave up waiting until %s: %w", what, err)
		}
	}
}

// infoSum adds up a numeric INFO field over the nodes.
func infoSum(field string, nodes ...*redis.Client) (sum int, err error) {
	for _, c := range nodes {
		info, err := c.Info(context.Background(), "everything").Result()
		if err != nil {
			return 0, err
		}
		_, rest, _ := strings.Cut(info, "\n"+field+":")
		value, _, _ := strings.Cut(rest, "\r")
		n, err := strconv.Atoi(value)
		if err != nil {
			return 0, fmt.Errorf("INFO field %s: %w", field, err)
		}
		sum += n
	}
	return sum, nil
}

// awaitInfo waits until the sum of an INFO field over the nodes has a value.
func awaitInfo(field string, want int, nodes ...*redis.Client) error {
	return eventually(fmt.Sprintf("%s is %d", field, want), func() error {
		got, err := infoSum(field, nodes...)
		if err == nil && got != want {
			err = fmt.Errorf("it is %d", got)
		}
		return err
	})
}

// setModes gives a new cluster the strong databases of a scenario, and waits until it has settled.
func setModes(s scenario, nodes ...*redis.Client) error {
	if s.switched {
		if err := eventually("the switch begins", func() error {
			return writeAll(nodes[0], []command{words("STRONG ON %d", switchedDB)})
		}); err != nil {
			return err
		}
	}
	return awaitSettled(s, nodes...)
}

// awaitSettled waits until the nodes see each other, all their replicas are in sync, and no hint is left.
func awaitSettled(s scenario, nodes ...*redis.Client) error {
	const partitions = 256
	n := len(nodes)
	copies := min(s.copies, n)
	replicas := partitions * copies
	for _, x := range []struct {
		field string
		want  int
	}{
		{"ring_members", n * n}, {"ring_live", n * n}, {"ring_replicas", replicas}, {"ring_replicas_whole", replicas},
		{"repair_hints_waiting", 0}, {"unreadable_rows", 0},
	} {
		if err := awaitInfo(x.field, x.want, nodes...); err != nil {
			return err
		}
	}
	return awaitVoters(s.strongDatabases(), copies, nodes)
}

var errVotersLag = errors.New("not all voters are in sync")

// awaitVoters waits until so many strong databases have a leader that serves, and so many voters that are in sync.
func awaitVoters(databases, voters int, nodes []*redis.Client) error {
	if databases == 0 {
		return nil
	}
	wanted := []string{"switching=0", "serving=1", "settled=1", fmt.Sprint("voters_in_sync=", voters)}
	return eventually("the strong databases are settled", func() error {
		settled := 0
		for _, c := range nodes {
			info, err := c.Info(context.Background(), "strong").Result()
			if err != nil {
				return err
			}
			for line := range strings.FieldsSeq(info) {
				fields := strings.Split(line, ",")
				if !slices.ContainsFunc(wanted, func(field string) bool { return !slices.Contains(fields, field) }) {
					settled++
				}
			}
		}
		if settled != databases {
			return fmt.Errorf("%w in %d of %d", errVotersLag, databases-settled, databases)
		}
		return nil
	})
}

// verifyUpgraded checks a cluster of the current version that was started on the data directories of a scenario.
func verifyUpgraded(s scenario, data *dataset, nodes []*redis.Client) error {
	if err := awaitSettled(s, nodes...); err != nil {
		return err
	}
	if replayed, err := infoSum("repair_hints_replayed", nodes...); err != nil || s.leavesHints() && replayed == 0 {
		return fmt.Errorf("no hint was delivered (error: %v)", err)
	}
	for _, c := range nodes {
		if err := data.verify(c); err != nil {
			return err
		}
	}
	return nil
}

func clientOptions(addr string) *redis.Options {
	return &redis.Options{
		Addr: addr, Protocol: 2, MaxRetries: -1, DialerRetries: 1, ReadTimeout: 30 * time.Second, DisableIdentity: true,
	}
}
