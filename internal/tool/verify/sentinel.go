package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/harness"
)

const (
	machineCount = 3 // with --sentinel
	// failoverFault is the length of every fault with --sentinel, which leaves the Sentinels time for a failover.
	failoverFault = 6 * time.Second
)

// system is shoal or Redis on three machines, with clients that find the master through Sentinel.
type system struct {
	*cluster
	seekers    *seekers
	findMaster func(context.Context) (machine int, err error) // waits until the system has recovered

	master  int
	strikes []strike
}

// system returns what the faults and the clients need.
func (c *shoalCluster) system() *system {
	endpoints := map[string]endpoint{}
	for i, client := range c.clients {
		addr := client.Options().Addr
		endpoints[addr], endpoints[c.sentinels[i]] = endpoint{i, addr}, endpoint{i, c.sentinels[i]}
	}
	return &system{cluster: c.cluster, seekers: newSeekers(c.sentinels, endpoints),
		findMaster: func(ctx context.Context) (int, error) {
			err := c.recover(ctx)
			return c.leader, err
		}}
}

// masterNodes returns the processes on the master's machine. The first has the data.
func (s *system) masterNodes() (nodes []int) {
	perMachine := len(s.nodes) / machineCount
	for i := range perMachine {
		nodes = append(nodes, s.master*perMachine+i)
	}
	return nodes
}

func (s *system) isolateMaster() {
	var side nodeSet
	for _, i := range s.masterNodes() {
		side |= 1 << i
	}
	s.partition(side)
	s.seekers.partition(1 << s.master)
}

func (s *system) killMaster() {
	for _, i := range s.masterNodes() {
		s.kill(i)
	}
}

// begin starts a fault at the master's machine.
func (s *system) begin(kind faultKind) {
	s.strikes = append(s.strikes, strike{kind, s.master, time.Now()})
	if kind == faultKill {
		s.killMaster()
	} else {
		s.isolateMaster()
	}
}

// eraseMaster ends an isolated master, together with whatever it has acknowledged alone.
func (s *system) eraseMaster() error {
	s.killMaster()
	s.acrossPartition((*harness.Network).Reject) // the proxy must not deliver what the machine had sent
	return os.RemoveAll(s.dataDir(s.masterNodes()[0]))
}

// end reconnects the machine, and starts what was killed.
func (s *system) end(kind faultKind) (err error) {
	if kind == faultDiskLoss {
		s.acrossPartition((*harness.Network).Admit)
	}
	s.heal()
	s.seekers.partition(0)
	if kind == faultPartition {
		return nil
	}
	for _, i := range s.masterNodes() {
		err = errors.Join(err, s.start(i))
	}
	return err
}

// sentinelRun is a run with --sentinel.
type sentinelRun struct {
	*run
	watched *redisSentinel // nil without Options.Redis
	systems []*system      // shoal first
}

// testSentinel is test for --sentinel. shoal has started.
func (r *run) testSentinel(ctx context.Context, dir string, ports *portBlock) (_ *report, err error) {
	s := &sentinelRun{run: r, systems: []*system{r.shoal.system()}}
	defer func() {
		for _, system := range s.systems {
			system.seekers.close()
		}
	}()
	if r.Redis != "" {
		r.say("starting a Redis master, %d replicas and %d Sentinels", machineCount-1, machineCount)
		if s.watched, err = newRedisSentinel(r.Redis, filepath.Join(dir, "redis"), r.Env, ports); err != nil {
			return nil, err
		}
		defer s.watched.close()
		if err := s.watched.startAll(); err != nil {
			return nil, err
		}
		s.systems = append(s.systems, s.watched.system())
	}
	if err := s.recover(ctx); err != nil {
		return nil, err
	}
	return s.test(ctx)
}

func (r *sentinelRun) test(ctx context.Context) (*report, error) {
	workloads, redisWrites := []workload{&writes{}, &counters{}, &locks{}, &queues{}}, &writes{}
	r.say("clients beside every machine ask Sentinel for the master, and work there for %v", r.Duration)
	load := newLoad(ctx, r.Seed, machineCount)
	load.start(workloads[0], r.systems[0].seekers.sendTimed)
	for _, w := range workloads[1:] {
		load.start(w, r.systems[0].seekers.send)
	}
	if r.watched != nil {
		load.start(redisWrites, r.systems[1].seekers.sendTimed)
	}
	faults, err := r.injectFaults(ctx)
	end := time.Now()
	load.stop()
	if err != nil {
		return nil, err
	}

	r.say("reading everything back")
	report := &report{faults: faults, strong: true}
	for _, s := range r.systems {
		report.pauses = append(report.pauses, longestPauses(s.seekers.acks, s.strikes, end))
	}
	if report.shoal, err = r.checkShoal(ctx, workloads); err != nil {
		return nil, err
	}
	if r.watched != nil {
		master, err := r.watched.recover(ctx)
		if err != nil {
			return nil, err
		}
		result, err := redisWrites.check(ctx, r.watched.clients[2*master])
		if err != nil {
			return nil, fmt.Errorf("reading from the Redis master: %w", err)
		}
		report.redis = &comparison{server: r.watched.version(ctx), result: result}
	}
	report.crashes = r.shoal.crashes()
	return report, nil
}

// recover waits for all systems, and notes their masters. shoal comes last, because it is the quicker one and may move
// its leader in the meantime.
func (r *sentinelRun) recover(ctx context.Context) (err error) {
	for i := len(r.systems) - 1; i >= 0 && err == nil; i-- {
		r.systems[i].master, err = r.systems[i].findMaster(ctx)
	}
	return err
}

// injectFaults injects each fault into all systems at once, until the run's duration is over.
func (r *sentinelRun) injectFaults(ctx context.Context) (counts faultCounts, err error) {
	end := time.Now().Add(r.Duration)
	for n := 0; ; n++ {
		f := nthFault(r.Seed, n)
		f.kind, f.length = faultKind(n)%faultKinds, failoverFault+f.length%time.Second
		if time.Until(end) < calmTime+f.length || !sleep.For(ctx, calmTime) {
			sleep.For(ctx, max(time.Until(end), calmTime))
			return counts, ctx.Err()
		}
		if err := r.recover(ctx); err != nil {
			return counts, err
		}
		tookEffect, err := r.inject(ctx, f)
		if err == nil {
			err = r.recover(ctx)
		}
		if err != nil {
			return counts, err
		}
		if tookEffect {
			counts[f.kind]++
		}
	}
}

var sentinelFaultTexts = [faultKinds]string{
	faultPartition: "network partition: the master's machine is cut off for %.0f s, with its clients",
	faultKill:      "kill -9: the master's machine is down for %.0f s",
	faultDiskLoss:  "disk loss: the master's machine is cut off for %.0f s, killed, and restarted empty",
}

// inject reports whether shoal noticed the fault.
func (r *sentinelRun) inject(ctx context.Context, f fault) (noticed bool, err error) {
	r.say(sentinelFaultTexts[f.kind], f.length.Seconds())
	for _, s := range r.systems {
		s.begin(f.kind)
	}
	sleep.For(ctx, f.length)
	noticed = r.shoal.missesNodes(ctx, (r.systems[0].master+1)%machineCount)
	if f.kind == faultDiskLoss {
		for _, s := range r.systems {
			err = errors.Join(err, s.eraseMaster())
		}
		sleep.For(ctx, replacedTime)
		if r.watched != nil && err == nil {
			err = r.watched.awaitFailover(ctx)
		}
	}
	for _, s := range r.systems {
		err = errors.Join(err, s.end(f.kind))
	}
	return noticed, err
}
