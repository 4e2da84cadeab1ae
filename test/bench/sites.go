//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/sleep"
	"shoal/test/launch"
)

const (
	homeSite, otherSite = "eu", "us" // of two equal sites, the first by name is home

	callsPerNode = 100               // of one command, in one round
	crossingTime = 4 * siteRoundTrip // after which earlier writes have arrived in the other site

	trafficTime    = 10 * time.Second
	trafficWrites  = 2000 // spread evenly over trafficTime
	trafficKeySize = 16
)

var (
	siteValue    = string(make([]byte, 128))
	trafficSizes = []int{16, 128, 1000, 10_000}
)

// keyCall is one call on a key that no other measurement uses.
type keyCall func(ctx context.Context, r *redis.Client, key string) error

// siteCommand is a row of the table of latencies.
type siteCommand struct {
	class, name string
	prefix      string  // of its keys
	prepare     keyCall // not timed; nil: the key is absent
	call        keyCall
}

var siteCommands = []siteCommand{
	{"Local", "`GET`", "", setValue, getValue},
	{"Local", "`SET`", "", nil, setValue},
	{"Local", "`INCR`", "", nil, answers(int64(1), "INCR")},
	{"Local", "`HSET`", "", nil, answers(int64(1), "HSET", "field", siteValue)},
	{"Prefers home", "`LPOP`", "", answers(int64(1), "RPUSH", siteValue), answers(siteValue, "LPOP")},
	{"Only home", "`SET NX`", "", nil, answers("OK", "SET", siteValue, "NX")},
	{"Only home", "A script that writes", "", setValue, compareAndDelete},
	{"Only home", "`WATCH`, `GET`, `EXEC`", "", setValue, watchAndSet},
	{"`home` rule", "`GET`", homePrefix, setValue, getValue},
}

var setValue, getValue = answers("OK", "SET", siteValue), answers(siteValue, "GET")

// answers returns a call of a command that fails unless the reply is this one.
func answers(want any, command string, args ...any) keyCall {
	return func(ctx context.Context, r *redis.Client, key string) error {
		return checkReply(r.Do(ctx, slices.Concat([]any{command, key}, args)...), want)
	}
}

func checkReply(cmd *redis.Cmd, want any) error {
	reply, err := cmd.Result()
	if err == nil && reply != want {
		return fmt.Errorf("the reply is %#v, want %#v", reply, want)
	}
	return err
}

var unlockScript = redis.NewScript(
	`if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`)

func compareAndDelete(ctx context.Context, r *redis.Client, key string) error {
	return checkReply(unlockScript.Run(ctx, r, []string{key}, siteValue), int64(1))
}

func watchAndSet(ctx context.Context, r *redis.Client, key string) error {
	return r.Watch(ctx, func(tx *redis.Tx) error {
		value, err := tx.Get(ctx, key).Result()
		if err != nil {
			return err
		}
		_, err = tx.TxPipelined(ctx, func(p redis.Pipeliner) error { return p.Set(ctx, key, value+"!", 0).Err() })
		return err
	}, key)
}

// measureSites measures latencies in two sites and in a cluster without sites, and then the traffic between the sites.
func measureSites(ctx context.Context, b *bench) (f findings, err error) {
	// The proxy may write to a connection that a node has closed, and that must not end the run.
	signal.Ignore(syscall.SIGPIPE)
	single, err := b.launcher.startProxied(ctx, "")
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, single.stop()) }()
	double, err := b.launcher.startProxied(ctx, homeSite, otherSite)
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, double.stop()) }()
	if err := double.setHomeRule(ctx); err != nil {
		return f, err
	}
	latencies, err := b.siteLatencies(ctx, single.nodesOf(""), double.nodesOf(homeSite), double.nodesOf(otherSite))
	if err != nil {
		return f, err
	}
	f.tables = []table{latencies}
	traffic, err := b.siteTraffic(ctx, double)
	if traffic != nil {
		f.tables = append(f.tables, traffic)
	}
	return f, err
}

// siteLatencies lets the nodes without sites, those at home and those of the other site take turns.
func (b *bench) siteLatencies(ctx context.Context, places ...[]*launch.Process) (table, error) {
	result := table{{"Class", "Command", "No sites p50", "p99", "Home site p50", "p99", "Other site p50", "p99",
		"Round trips"}}
	for i, c := range siteCommands {
		if !b.selects(c.class + " " + c.name) {
			continue
		}
		times := make([][]time.Duration, len(places))
		for round := range b.rounds {
			for place, nodes := range places {
				more, err := c.measure(ctx, nodes, fmt.Sprintf("%s%d:%d:%d", c.prefix, i, round, place))
				if err != nil {
					return nil, fmt.Errorf("%s, %s: %w", c.class, c.name, err)
				}
				times[place] = append(times[place], more...)
			}
		}
		row := []string{c.class, c.name}
		for _, of := range times {
			row = append(row, milliseconds(percentile(of, 50)), milliseconds(percentile(of, 99)))
		}
		roundTrips := float64(percentile(times[len(times)-1], 50)) / float64(siteRoundTrip)
		row = append(row, fmt.Sprintf("%.2f", roundTrips))
		result.add(row...)
		b.say("sites: %v", row)
	}
	return result, nil
}

// measure returns the time of each call. Each node has one client, and these run at the same time.
func (c siteCommand) measure(ctx context.Context, nodes []*launch.Process, prefix string) ([]time.Duration, error) {
	times := make([][]time.Duration, len(nodes))
	measureAt := func(node int, r *redis.Client) error {
		key := func(i int) string { return fmt.Sprintf("%s:%d:%d", prefix, node, i) }
		for i := 0; c.prepare != nil && i <= callsPerNode; i++ {
			if err := c.prepare(ctx, r, key(i)); err != nil {
				return err
			}
		}
		sleep.For(ctx, crossingTime)
		for i := range callsPerNode + 1 {
			began := time.Now()
			if err := c.call(ctx, r, key(i)); err != nil {
				return err
			}
			if i > 0 { // the first call may connect, or load its script
				times[node] = append(times[node], time.Since(began))
			}
		}
		return nil
	}
	err := atEach(nodes, measureAt)
	return slices.Concat(times...), err
}

// atEach runs one client at each node, all at the same time.
func atEach(nodes []*launch.Process, client func(node int, r *redis.Client) error) error {
	var clients errgroup.Group
	for i, n := range nodes {
		clients.Go(func() error {
			return ask(n, func(r *redis.Client) error { return client(i, r) })
		})
	}
	return clients.Wait()
}

// percentile returns the least time that so many percent of the times do not exceed.
func percentile(times []time.Duration, percent int) time.Duration {
	sorted := slices.Sorted(slices.Values(times))
	return sorted[(len(sorted)*percent+99)/100-1]
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()*1000) }

// crossed is the traffic between the sites during some time.
type crossed struct{ toHome, back, seconds float64 }

// countTraffic returns what crosses during some work, and until its writes have arrived.
func countTraffic(ctx context.Context, c *proxied, work func() error) (crossed, error) {
	began := time.Now()
	toHome, back := c.sentBy(otherSite), c.sentBy(homeSite)
	err := work()
	sleep.For(ctx, crossingTime)
	return crossed{
		toHome: float64(c.sentBy(otherSite) - toHome), back: float64(c.sentBy(homeSite) - back),
		seconds: time.Since(began).Seconds(),
	}, errors.Join(err, ctx.Err())
}

// siteTraffic counts the bytes that cross for a SET in the site that is not home. They include the background
// traffic, which varies too much to be subtracted.
func (b *bench) siteTraffic(ctx context.Context, c *proxied) (table, error) {
	if !b.selects("bytes") {
		return nil, nil
	}
	idle, err := countTraffic(ctx, c, func() error {
		sleep.For(ctx, time.Duration(b.rounds)*trafficTime)
		return nil
	})
	if err != nil {
		return nil, err
	}
	idleToHome, idleBack := idle.toHome/idle.seconds, idle.back/idle.seconds
	result := table{{"Traffic", "Bytes to the home site", "Beyond key and value", "Bytes back"}}
	result.add("A second without clients", fmt.Sprintf("%.0f", idleToHome), "", fmt.Sprintf("%.0f", idleBack))
	for _, size := range trafficSizes {
		var toHome, beyond, back []float64
		for range b.rounds {
			busy, err := countTraffic(ctx, c, func() error { return writeSteadily(ctx, c.nodesOf(otherSite), size) })
			if err != nil {
				return nil, fmt.Errorf("SET of %d bytes: %w", size, err)
			}
			each := busy.toHome / trafficWrites
			toHome = append(toHome, each)
			beyond = append(beyond, each-float64(trafficKeySize+size))
			back = append(back, busy.back/trafficWrites)
		}
		row := []string{"A `SET` of " + strconv.Itoa(size) + " bytes",
			spreadOf(toHome).format(0), spreadOf(beyond).format(0), spreadOf(back).format(0)}
		result.add(row...)
		b.say("sites: %v", row)
	}
	return result, nil
}

// writeSteadily sets new keys to random values, which no compression can shorten. The nodes take turns.
func writeSteadily(ctx context.Context, nodes []*launch.Process, size int) error {
	began := time.Now()
	return atEach(nodes, func(node int, r *redis.Client) error {
		value := make([]byte, size)
		for i := node; i < trafficWrites; i += len(nodes) {
			sleep.For(ctx, time.Until(began.Add(time.Duration(i)*trafficTime/trafficWrites)))
			_, _ = rand.Read(value) // it never fails
			if err := r.Set(ctx, rand.Text()[:trafficKeySize], value, 0).Err(); err != nil {
				return err
			}
		}
		return nil
	})
}
