package verify

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// With Options.Sites, the nodes are in two sites, and every fault hits a whole site. In the first part of a run all
// disks live, so nothing may be lost. In the second, the site that is not home is lost for good, which may cost the
// local writes that it has acknowledged in that part, and nothing else.

const (
	homeNodes, awayNodes nodeSet = 0b000111, 0b111000
	homeSite, awaySite           = "eu", "us" // of two equal sites, the first by name is home

	siteRoundTrip = 80 * time.Millisecond
	siteCutTime   = 6 * time.Second
	siteDownTime  = 4 * time.Second
	siteLossTime  = 4 * time.Second // for each of: before the loss, while it is cut off, and after it is killed
)

func siteOf(node int) string {
	if homeNodes.has(node) {
		return homeSite
	}
	return awaySite
}

// spread delays the traffic between the sites.
func (c *shoalCluster) spread() {
	for from, lanes := range c.networks[0].Lanes {
		for to, lane := range lanes {
			if siteOf(from) != siteOf(to) {
				lane.Slow(siteRoundTrip / 2)
			}
		}
	}
}

// siteRun is the state of a run with sites.
type siteRun struct {
	*run
	local     *localCommands
	workloads []workload // the first localWorkloads of them send only local commands
}

const localWorkloads = 2

// testSites runs the clients through the faults of sites, and checks what they recorded.
func (r *run) testSites(ctx context.Context) (*report, error) {
	s := siteRun{
		run: r, local: &localCommands{through: r.shoal.send},
		workloads: []workload{&writes{}, &counters{}, &locks{}, &queues{}},
	}
	if err := s.keepQueuesAtHome(ctx); err != nil {
		return nil, err
	}
	r.say("clients in both sites write keys, increment counters, take locks and work on queues for %v", r.Duration)
	load := s.startLoad(ctx, r.Seed)
	faults, err := s.injectFaults(ctx)
	load.stop()
	if err != nil {
		return nil, err
	}
	r.say("reading everything back through each node, and comparing the replicas")
	report := &report{faults: faults, sites: true}
	if report.shoal, err = r.checkShoal(ctx, s.workloads); err != nil {
		return nil, err
	}
	report.divergence = r.shoal.awaitConvergence(ctx)
	report.crashes = r.shoal.crashes()
	if report.violations() == 0 { // a later check could hide them
		if report.shoal, err = s.loseSite(ctx); err != nil {
			return nil, err
		}
		report.faults[faultDiskLoss]++
		report.crashes = r.shoal.crashes()
	}
	report.shoal = append(report.shoal, s.local.result())
	return report, ctx.Err()
}

// keepQueuesAtHome gives the queues a home rule, and waits until every node has it.
func (s *siteRun) keepQueuesAtHome(ctx context.Context) error {
	if err := s.shoal.send(ctx, 0, "SITE", "RULE", queuePrefix, "home").Err(); err != nil {
		return fmt.Errorf("the rule for the queues is refused: %w", err)
	}
	return s.shoal.await(ctx, func(ctx context.Context, i int) error {
		status, err := s.shoal.send(ctx, i, "SITE", "STATUS").Text()
		if err == nil && !strings.Contains(status, queuePrefix) {
			return errors.New("it lacks the rule for the queues")
		}
		return err
	})
}

func (s *siteRun) startLoad(ctx context.Context, seed uint64) *load {
	load := newLoad(ctx, seed, nodeCount)
	for i, w := range s.workloads {
		if i < localWorkloads {
			load.start(w, s.local.send)
		} else {
			load.start(w, s.shoal.send)
		}
	}
	return load
}

// injectFaults cuts the link and kills a site in turns, until the run's duration is over. The sites take turns too.
func (s *siteRun) injectFaults(ctx context.Context) (counts faultCounts, err error) {
	end, random := time.Now().Add(s.Duration), rand.New(rand.NewPCG(s.Seed, 0))
	victim := []nodeSet{homeNodes, awayNodes}[random.IntN(2)]
	for n := 0; ; n++ {
		longer := time.Duration(random.Int64N(int64(time.Second)))
		if time.Until(end) < calmTime+siteCutTime || !sleep.For(ctx, calmTime) {
			sleep.For(ctx, time.Until(end))
			return counts, ctx.Err()
		}
		if n%2 == 1 {
			err = s.killSite(ctx, victim, siteDownTime+longer)
			victim ^= homeNodes | awayNodes
			counts[faultKill]++
		} else if s.cutLink(ctx, siteCutTime+longer) {
			counts[faultPartition]++
		}
		if err == nil {
			err = s.shoal.recover(ctx)
		}
		if err != nil {
			return counts, err
		}
		s.local.excuse(0)
	}
}

// cutLink separates the sites for a time, and reports whether shoal noticed.
func (s *siteRun) cutLink(ctx context.Context, length time.Duration) (noticed bool) {
	s.say("network partition: %s and %s are separated for %.0f s", homeSite, awaySite, length.Seconds())
	s.shoal.partition(awayNodes)
	defer s.shoal.heal()
	sleep.For(ctx, length)
	return s.shoal.missesNodes(ctx, 0)
}

func (s *siteRun) killSite(ctx context.Context, site nodeSet, length time.Duration) error {
	nodes := site.list()
	s.say("kill -9: all nodes of %s are down for %.0f s", siteOf(nodes[0]), length.Seconds())
	s.local.excuse(site)
	for _, i := range nodes {
		s.shoal.kill(i)
	}
	sleep.For(ctx, length)
	for _, i := range nodes {
		if err := s.shoal.start(i); err != nil {
			return err
		}
	}
	return nil
}

// loseSite runs the second part, and checks all workloads through the home site.
func (s *siteRun) loseSite(ctx context.Context) (results []result, err error) {
	s.say("loss of a site: %s is cut off, killed, and its disks are erased", awaySite)
	s.local.doom(awayNodes)
	load := s.startLoad(ctx, s.Seed+1)
	sleep.For(ctx, siteLossTime)
	s.shoal.partition(awayNodes)
	sleep.For(ctx, siteLossTime)
	s.local.excuse(awayNodes)
	for _, i := range awayNodes.list() {
		s.shoal.kill(i)
		err = errors.Join(err, os.RemoveAll(s.shoal.dataDir(i)))
	}
	sleep.For(ctx, siteLossTime)
	load.stop()
	if err != nil {
		return nil, err
	}
	s.say("reading everything back through each node of %s", homeSite)
	return s.checkThrough(ctx, homeNodes, s.workloads)
}

// awaitConvergence returns how the replicas still differ after convergeWithin, or nil once all are equal. Every node
// has a replica of every partition.
func (c *shoalCluster) awaitConvergence(ctx context.Context) error {
	deadline := time.Now().Add(convergeWithin)
	err := c.compareDigests(ctx)
	for err != nil && time.Now().Before(deadline) && sleep.For(ctx, time.Second) {
		err = c.compareDigests(ctx)
	}
	return err
}

func (c *shoalCluster) compareDigests(ctx context.Context) error {
	var first *redis.Cmd
	for i := range c.nodes {
		digests := c.send(ctx, i, "CLUSTER", "DIGEST")
		switch {
		case digests.Err() != nil:
			return fmt.Errorf("%s does not give its digests: %w", nodeName(i), digests.Err())
		case first == nil:
			first = digests
		case digests.String() != first.String():
			return fmt.Errorf("the replicas of %s and %s differ", nodeName(0), nodeName(i))
		}
	}
	return nil
}
