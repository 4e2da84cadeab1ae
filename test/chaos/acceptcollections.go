package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/ring"
)

// shop is an application that keeps a cart in a hash and a set, players in a sorted set, and jobs in a list.
type shop struct {
	tag string

	mu         sync.Mutex
	fields     twoSided // of the cart
	vouchers   twoSided
	players    twoSided
	jobs       jobs
	made       int // names and writes
	failedPops int
}

func (s *shop) key(what string) string { return s.tag + ":" + what }

// Of each shop some names are changed again and again. The first players are only added to.
const (
	namesInShop  = 8
	onlyAddedTo  = 3
	jobsBefore   = 10
	popWaits     = time.Second
	changesInCut = 40 // of each shop, on each side
)

// cutShops cuts two nodes of five off from the other three. Both sides go on with the same carts, leaderboards and
// queues, where workers wait for jobs. Then every node must show what both sides together have made of each, and give
// each job that is left once.
func cutShops(ctx context.Context, h *house) error {
	f, err := h.newFleet(ctx, 5)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	sides := [][]int{{0, 1}, {2, 3, 4}}
	shops, err := f.shopsOfBoth(ctx, sides, h.some(40))
	if err != nil {
		return err
	}
	r := rand.New(rand.NewPCG(h.seed, 2))
	for _, s := range shops {
		for range changesInCut {
			s.change(ctx, r, f.nodes[r.IntN(5)].client, 0)
		}
		for range jobsBefore {
			s.push(ctx, f.nodes[r.IntN(5)].client, -1)
		}
		for _, t := range []twoSided{s.fields, s.vouchers, s.players} {
			t.settle()
		}
	}
	if _, err := f.equal(ctx, healedWithin); err != nil {
		return err
	}
	f.cutApart(sides, true)
	sleep.For(ctx, noticeAfter)

	working, stopWork := context.WithCancel(ctx)
	var workers, clerks sync.WaitGroup
	for side, nodes := range sides {
		for i, s := range shops {
			workers.Go(func() { s.work(working, f.nodes[nodes[i%len(nodes)]].client, side) })
		}
		clerks.Go(func() {
			r := rand.New(rand.NewPCG(h.seed, uint64(3+side)))
			for range changesInCut {
				for _, s := range shops {
					c := f.nodes[nodes[r.IntN(len(nodes))]].client
					s.change(ctx, r, c, side)
					if r.IntN(4) == 0 {
						s.push(ctx, c, side)
					}
				}
			}
		})
	}
	clerks.Wait()
	stopWork()
	workers.Wait()
	for side := range sides { // some are left for whoever comes afterwards
		for _, s := range shops {
			for range 3 {
				s.push(ctx, f.nodes[sides[side][0]].client, side)
			}
		}
	}
	f.tellShops(shops)
	f.cutApart(sides, false)
	took, err := f.equal(ctx, 2*healedWithin)
	if err != nil {
		return err
	}
	h.measured("whole and equal after the cut heals", took.Seconds(), healedWithin.Seconds(), "s")
	for _, n := range f.nodes {
		var bad findings
		for _, s := range shops {
			s.check(ctx, n.client, &bad)
		}
		f.verdict(fmt.Sprintf("through %s: %d carts, leaderboards and queues", n.Name, len(shops)), &bad)
	}
	f.drain(ctx, shops)
	f.alarms(ctx)
	return ctx.Err()
}

// shopsOfBoth are shops of which both sides have an owner.
func (f *fleet) shopsOfBoth(ctx context.Context, sides [][]int, count int) (shops []*shop, err error) {
	owners, err := f.owners(ctx)
	if err != nil {
		return nil, err
	}
	for i := 0; len(shops) < count; i++ {
		tag := fmt.Sprintf("{shop%d}", i)
		of := owners[int(ring.SlotOf([]byte(tag)))/(ring.Slots/len(owners))]
		if !slices.ContainsFunc(sides, func(side []int) bool {
			return !slices.ContainsFunc(of, func(n int) bool { return slices.Contains(side, n) })
		}) {
			shops = append(shops, &shop{
				tag: tag, fields: twoSided{}, vouchers: twoSided{}, players: twoSided{}, jobs: jobs{},
			})
		}
	}
	return shops, nil
}

// tellShops says how much was done in the cut, and how much of it cannot be judged.
func (f *fleet) tellShops(shops []*shop) {
	elements, unsure, both, failed := 0, 0, 0, 0
	var done [2]int
	for _, s := range shops {
		for _, t := range []twoSided{s.fields, s.vouchers, s.players} {
			for _, e := range t {
				elements++
				if e.unsure {
					unsure++
				}
			}
		}
		for _, j := range s.jobs {
			done[0], done[1] = done[0]+j.popped[0], done[1]+j.popped[1]
			both += min(j.popped[0], j.popped[1])
		}
		failed += s.failedPops
	}
	f.say("in the cut: %d elements, %d with a write without an answer, which are not judged; %d and %d jobs done, %d "+
		"of them on both sides; %d pops without an answer",
		elements, unsure, done[0], done[1], both, failed)
	if unsure > elements/10 {
		f.fault("%d of %d elements cannot be judged", unsure, elements)
	}
}

// cutApart cuts all links between the sides, or mends them.
func (f *fleet) cutApart(sides [][]int, apart bool) {
	do := f.net.Heal
	if apart {
		do = f.net.Cut
	}
	for _, a := range sides[0] {
		for _, b := range sides[1] {
			do(a, b)
			do(b, a)
		}
	}
}

// change is one thing that a customer does. Each side has one clerk, who waits for his answers.
func (s *shop) change(ctx context.Context, r *rand.Rand, c *redis.Client, side int) {
	name := r.IntN(namesInShop)
	field := fmt.Sprint("n", name)
	s.mu.Lock()
	s.made++
	w := written{s.made, fmt.Sprint(s.made)}
	s.mu.Unlock()
	switch x := r.IntN(100); {
	case x < 25:
		s.write(s.fields, field, side, w, c.HSet(ctx, s.key("cart"), field, w.value).Err())
	case x < 40:
		s.write(s.fields, field, side, written{}, c.HDel(ctx, s.key("cart"), field).Err())
	case x < 55:
		added, err := c.SAdd(ctx, s.key("vouchers"), field).Result()
		w.value = "1"
		if err != nil || added > 0 { // else it was there, and nothing was written
			s.write(s.vouchers, field, side, w, err)
		}
	case x < 65:
		s.write(s.vouchers, field, side, written{}, c.SRem(ctx, s.key("vouchers"), field).Err())
	case name < onlyAddedTo:
		err := c.ZIncrBy(ctx, s.key("players"), float64(name+1), field).Err()
		s.mu.Lock()
		defer s.mu.Unlock()
		if e := s.players.at(field); outcomeOf(err) == acknowledged {
			e.plus[side] += name + 1
		} else if outcomeOf(err) == unknown {
			e.unsure = true
		}
	case x < 90:
		s.write(s.players, field, side, w,
			c.ZAdd(ctx, s.key("players"), redis.Z{Score: float64(w.id), Member: field}).Err())
	default:
		s.write(s.players, field, side, written{}, c.ZRem(ctx, s.key("players"), field).Err())
	}
}

// write notes what a side has made of an element.
func (s *shop) write(t twoSided, name string, side int, w written, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch e := t.at(name); outcomeOf(err) {
	case acknowledged:
		e.now[side] = w
	case unknown:
		e.unsure = true
	}
}

func (s *shop) push(ctx context.Context, c *redis.Client, side int) {
	s.mu.Lock()
	defer s.mu.Unlock() // a worker that is given the job looks for it
	s.made++
	name := fmt.Sprintf("%s-%d", [...]string{"before", "left", "right"}[side+1], s.made)
	if o := outcomeOf(c.RPush(ctx, s.key("jobs"), name).Err()); o != refused {
		s.jobs[name] = &job{side: side, sure: o == acknowledged}
	}
}

// work waits for jobs and does them.
func (s *shop) work(ctx context.Context, c *redis.Client, side int) {
	for ctx.Err() == nil {
		got, err := c.BLPop(context.WithoutCancel(ctx), popWaits, s.key("jobs")).Result()
		s.mu.Lock()
		if err == nil && s.jobs[got[1]] != nil {
			s.jobs[got[1]].popped[side]++
		} else if err == nil {
			// nobody put it in: that is judged as done too often
			s.jobs[got[1]] = &job{side: 1 - side, popped: [2]int{1, 1}}
		} else if !errors.Is(err, redis.Nil) && outcomeOf(err) == unknown {
			s.failedPops++
		}
		s.mu.Unlock()
	}
}

// check compares all that a node shows of a shop with what it may be.
func (s *shop) check(ctx context.Context, c *redis.Client, bad *findings) {
	vouchers, players := map[string]string{}, map[string]string{}
	cart, err := c.HGetAll(ctx, s.key("cart")).Result()
	members, err2 := c.SMembers(ctx, s.key("vouchers")).Result()
	scores, err3 := c.ZRangeWithScores(ctx, s.key("players"), 0, -1).Result()
	left, err4 := c.LRange(ctx, s.key("jobs"), 0, -1).Result()
	if err := errors.Join(err, err2, err3, err4); err != nil {
		bad.add("%s: %v", s.tag, err)
		return
	}
	for _, m := range members {
		vouchers[m] = "1"
	}
	for _, z := range scores {
		players[z.Member.(string)] = fmt.Sprint(z.Score)
	}
	for what, wrong := range map[string]findings{
		"cart": s.fields.wrong(cart), "vouchers": s.vouchers.wrong(vouchers), "players": s.players.wrong(players),
		"jobs": s.jobs.wrong(left, s.failedPops),
	} {
		for _, w := range wrong.list() {
			bad.add("%s: %s", s.key(what), w)
		}
	}
}

// drain has a worker at each node take what is left: without a fault each job is given to one of them.
func (f *fleet) drain(ctx context.Context, shops []*shop) {
	var bad findings
	done := 0
	for _, s := range shops {
		left, err := f.nodes[0].client.LRange(ctx, s.key("jobs"), 0, -1).Result()
		if err != nil {
			bad.add("%s: %v", s.tag, err)
		}
		var mu sync.Mutex
		var all sync.WaitGroup
		given := map[string]int{}
		for _, n := range f.nodes {
			all.Go(func() {
				for {
					job, err := n.client.LPop(ctx, s.key("jobs")).Result()
					if err != nil {
						if !errors.Is(err, redis.Nil) {
							f.fault("LPOP through %s: %v", n.Name, err)
						}
						return
					}
					mu.Lock()
					given[job]++
					mu.Unlock()
				}
			})
		}
		all.Wait()
		for _, job := range left {
			if given[job] != 1 {
				bad.add("%s of %s was given %d times", job, s.tag, given[job])
			}
		}
		if len(given) != len(left) {
			bad.add("%s had %d jobs and gave %q", s.tag, len(left), slices.Sorted(maps.Keys(given)))
		}
		done += len(given)
	}
	f.verdict(fmt.Sprintf("the %d jobs that were left are given once", done), &bad)
}

// verdict says what passed or notes what is wrong.
func (f *fleet) verdict(what string, bad *findings) {
	for _, w := range bad.list() {
		f.fault("%s: %s", what, w)
	}
	if bad.count == 0 {
		f.say("pass: %s", what)
	}
}
