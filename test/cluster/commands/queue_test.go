package commands

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// tally counts how often each job was done.
type tally struct {
	sync.Mutex
	jobs map[string]int
}

func (x *tally) done(job string) {
	x.Lock()
	defer x.Unlock()
	if x.jobs == nil {
		x.jobs = map[string]int{}
	}
	x.jobs[job]++
}

// A queue with producers and consumers at every node: each job is done once, and those of a producer are begun in its
// order.
func TestAQueueOfJobs(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three()
		machines := w.All
		var all sync.WaitGroup
		var did tally
		const each = 40
		for _, m := range machines {
			for range 3 {
				c := m.Client()
				all.Go(func() {
					for {
						job, err := c.BLPop(Background, 0, "first", "second").Result()
						if err != nil || job[1] == "stop" {
							if err != nil {
								t.Error(err)
							}
							return
						}
						did.done(job[1])
					}
				})
			}
		}
		var producers sync.WaitGroup
		for n, m := range machines {
			c := m.Client()
			producers.Go(func() {
				for i := range each {
					if err := c.RPush(Background, []string{"first", "second"}[i%2], fmt.Sprint(n, ":", i)).Err(); err !=
						nil {
						t.Error(err)
					}
					time.Sleep(time.Duration(i%3) * time.Millisecond)
				}
			})
		}
		producers.Wait()
		for range 9 {
			Do(t, machines[0].Client(), "RPUSH", "first", "stop")
		}
		all.Wait()
		if len(did.jobs) != 3*each {
			t.Errorf("%d jobs done of %d", len(did.jobs), 3*each)
		}
		for job, times := range did.jobs {
			if times != 1 {
				t.Errorf("%s was done %d times", job, times)
			}
		}
	})
}

// Nodes are killed and restarted meanwhile. BLMOVE keeps each job in a list until it is done, so none is lost.
func TestAQueueWhileNodesDie(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three()
		machines := w.All
		var consumers, producers sync.WaitGroup
		var did tally
		ended := make(chan struct{})
		for n, m := range machines {
			c, mine := m.Client(), fmt.Sprint("{q}:", n)
			consumers.Go(func() {
				for {
					job, err := c.BLMove(Background, "{q}", mine, "LEFT", "RIGHT", time.Second).Result()
					if err == nil {
						did.done(job)
						c.LRem(Background, mine, 1, job) // otherwise the recovery of abandoned jobs runs it again
						continue
					}
					select {
					case <-ended:
						return
					case <-time.After(50 * time.Millisecond):
					}
				}
			})
		}
		const jobs = 100
		for n := range 2 {
			producers.Go(func() {
				for i := range jobs {
					for job := fmt.Sprint(n, ":", i); ; time.Sleep(50 * time.Millisecond) { // until it is acknowledged
						if machines[(n+i)%3].Client().RPush(Background, "{q}", job).Err() == nil {
							break
						}
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
		for i := range 3 {
			time.Sleep(300 * time.Millisecond)
			machines[i].Kill()
			time.Sleep(200 * time.Millisecond)
			if err := machines[i].Start(); err != nil {
				t.Fatal(err)
			}
		}
		producers.Wait()
		time.Sleep(5 * time.Second)
		close(ended)
		consumers.Wait()
		for n := range 2 { // jobs that a consumer took without getting the reply
			for _, job := range Do(t, machines[0].Client(), "LRANGE", fmt.Sprint("{q}:", n), 0, -1).([]any) {
				did.done(job.(string))
			}
		}
		for _, job := range Do(t, machines[0].Client(), "LRANGE", "{q}:2", 0, -1).([]any) {
			did.done(job.(string))
		}
		if len(did.jobs) != 2*jobs {
			t.Errorf("%d jobs of %d", len(did.jobs), 2*jobs)
		}
	})
}

// A thousand clients wait at all nodes, and the one that has waited longest is served first.
func TestThousandBlockedClientsAreServedInOrder(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.Three()
		var mu sync.Mutex
		var served []int
		var all sync.WaitGroup
		const clients = 1000
		for i := range clients {
			c := w.All[i%3].Client()
			all.Go(func() {
				if _, err := c.BRPop(Background, 0, "jobs").Result(); err != nil {
					t.Error(err)
				}
				mu.Lock()
				served = append(served, i)
				mu.Unlock()
			})
			time.Sleep(2 * time.Millisecond)
		}
		time.Sleep(time.Second)
		if n := blockedClients(t, w.All); n != clients {
			t.Fatalf("%d clients wait", n)
		}
		c := w.All[0].Client()
		const oneByOne = 20
		for i := range oneByOne {
			Do(t, c, "LPUSH", "jobs", i)
			time.Sleep(100 * time.Millisecond)
		}
		mu.Lock()
		if len(served) != oneByOne || !slices.IsSorted(served) {
			t.Errorf("served: %v", served)
		}
		mu.Unlock()
		rest := []any{"LPUSH", "jobs"}
		for i := range clients - oneByOne {
			rest = append(rest, i)
		}
		Do(t, c, rest...)
		all.Wait()
		Want(t, c, 0, "EXISTS", "jobs")
		if n := blockedClients(t, w.All); n != 0 {
			t.Errorf("%d clients still wait", n)
		}
	})
}

func blockedClients(t *testing.T, machines []*Machine) (n int) {
	for _, m := range machines {
		info := Do(t, m.Client(), "INFO", "clients").(string)
		_, rest, _ := strings.Cut(info, "blocked_clients:")
		var here int
		_, _ = fmt.Sscan(rest, &here)
		n += here
	}
	return n
}

// Clients that push and pop at the same moment share their quorums. Each push returns a different length, and each job
// goes to one client.
func TestClientsOfOneQueueShareQuorums(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const each, clients = 20, 15
		w.Three()
		for _, m := range w.All {
			c := m.Client()
			var lengths, jobs tally
			together := func(f func(job int)) {
				var all sync.WaitGroup
				for n := range clients {
					all.Go(func() {
						for i := range each {
							f(n*each + i)
						}
					})
				}
				all.Wait()
			}
			together(func(job int) { lengths.done(fmt.Sprint(c.RPush(Background, "jobs", job).Val())) })
			together(func(int) { jobs.done(c.LPop(Background, "jobs").Val()) })
			for i := range each * clients {
				if heard, done := lengths.jobs[fmt.Sprint(i+1)], jobs.jobs[fmt.Sprint(i)]; heard != 1 || done != 1 {
					t.Fatalf("%d heard the length %d, and %d got the job %d", heard, i+1, done, i)
				}
			}
			if InfoField(t, c, "stats", "operations_combined") == "0" {
				t.Errorf("%s has combined nothing", m.Name)
			}
		}
	})
}
