package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// strongLeader returns the leader of a database, and the other machines.
func (w *world) strongLeader(db int, all ...*machine) (leader *machine, others []*machine) {
	leader = w.machines[w.awaitMode(db, "strong", all...).Leader]
	return leader, slices.DeleteFunc(slices.Clone(all), func(m *machine) bool { return m == leader })
}

// threeWithAStrongDatabase starts three nodes, and makes database 1 strong.
func (w *world) threeWithAStrongDatabase() (leader *machine, followers []*machine) {
	n1, n2, n3 := w.three()
	w.makeStrong(1, n1, n2, n3)
	return w.strongLeader(1, n1, n2, n3)
}

// The leader's messages stop reaching one follower, so that it commits that follower's writes but cannot answer them.
func TestAFailoverLosesNoPoppedJobAndFailsNoCommand(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		leader, followers := w.threeWithAStrongDatabase()
		c := followers[0].client(database(1))
		want(t, c, 3, "RPUSH", "jobs", "first", "second", "third")

		var commands sync.WaitGroup
		w.net.Cut(leader.ip, followers[0].ip)
		commands.Go(func() { want(t, c, "[jobs first]", "BLPOP", "jobs", 0) })
		time.Sleep(100 * time.Millisecond)
		want(t, followers[1].client(database(1)), "[second third]", "LRANGE", "jobs", 0, -1)
		w.net.CutBoth(leader.ip, followers[0].ip)
		commands.Go(func() { want(t, c, 1, "INCR", "never reaches the old leader") })
		time.Sleep(50 * time.Millisecond)
		leader.kill()
		commands.Wait()
		want(t, c, "[second third]", "LRANGE", "jobs", 0, -1)
	})
}

func noRetries(o *redis.Options) { o.MaxRetries, o.ReadTimeout = -1, time.Minute }

// The leader runs one write whose answer is lost, and never gets the other.
func TestABrokenLinkToTheLeaderFailsNoCommand(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		leader, followers := w.threeWithAStrongDatabase()
		c := followers[0].client(database(1), noRetries)
		want(t, c, 1, "INCR", "n")

		var commands sync.WaitGroup
		w.net.Cut(leader.ip, followers[0].ip)
		commands.Go(func() { want(t, c, 2, "INCR", "n") })
		time.Sleep(100 * time.Millisecond)
		w.net.CutBoth(leader.ip, followers[0].ip)
		commands.Go(func() { want(t, c, 3, "INCR", "n") })
		commands.Wait()
		for i := range 100 { // the leadership returns to the first owner meanwhile
			time.Sleep(100 * time.Millisecond)
			want(t, c, 4+i, "INCR", "n")
		}
	})
}

func TestAReadGoesAroundASilentLinkToTheLeader(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		leader, followers := w.threeWithAStrongDatabase()
		c := followers[0].client(database(1), noRetries)
		want(t, c, "OK", "SET", "k", "v")
		w.net.CutBoth(leader.ip, followers[0].ip)
		began := time.Now()
		want(t, c, "v", "GET", "k")
		if time.Since(began) > 600*time.Millisecond { // of virtual time
			t.Errorf("the read took %v, so it has waited for the connection to close", time.Since(began))
		}
	})
}

// The worker's node is cut off after it has sent the pop, for longer than any deadline.
func TestABlockingPopWaitsOutANetworkPartitionForItsJob(t *testing.T) {
	for _, worker := range []string{"leader", "follower"} {
		t.Run(worker, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				alone, others := w.threeWithAStrongDatabase()
				if worker == "follower" {
					alone, others[0] = others[0], alone
				}
				c := alone.client(database(1), noRetries)
				want(t, c, 2, "RPUSH", "jobs", "first", "second")

				for _, m := range others {
					w.net.Cut(m.ip, alone.ip)
				}
				var pop sync.WaitGroup
				pop.Go(func() { want(t, c, "[jobs first]", "BLPOP", "jobs", 2) })
				time.Sleep(10 * time.Second)
				want(t, others[0].client(database(1)), "[second]", "LRANGE", "jobs", 0, -1)
				w.net.HealAll()
				pop.Wait()
			})
		})
	}
}

func TestTheSmallerSideOfAStrongDatabaseRefusesAndBlockedClientsStay(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(writeAlone)
		w.makeStrong(1, n1, n2, n3)
		leader, followers := w.strongLeader(1, n1, n2, n3)
		var blocked sync.WaitGroup
		blocked.Go(func() { want(t, followers[0].client(database(1)), "[jobs new]", "BLPOP", "jobs", 20) })
		time.Sleep(100 * time.Millisecond)
		for _, m := range followers {
			w.net.CutBoth(leader.ip, m.ip)
		}
		time.Sleep(500 * time.Millisecond)

		alone := leader.client(database(1), noRetries)
		for _, command := range [][]any{{"SET", "refused", 1}, {"GET", "refused"}} {
			if err := alone.Do(context.Background(), command...).Err(); err == nil ||
				!strings.HasPrefix(err.Error(), "CLUSTERDOWN") {
				t.Errorf("%v: %v", command, err)
			}
		}
		want(t, leader.client(), "OK", "SET", "merging", 1)
		want(t, followers[1].client(database(1)), 1, "RPUSH", "jobs", "new")
		blocked.Wait()
		w.net.HealAll()
		w.together(15*time.Second, n1, n2, n3)
		want(t, alone, 0, "EXISTS", "refused", "jobs")
	})
}

// The leader commits the writes of a pipeline, and fails before it can answer. Each read must see exactly the writes
// before it, whatever the size of its reply.
func TestAPipelineWithLargeRepliesCompletesInAFailover(t *testing.T) {
	for _, size := range []int{10 << 10, 1200 << 10} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				leader, followers := w.threeWithAStrongDatabase()
				c, large := followers[0].client(database(1), noRetries), strings.Repeat("x", size)
				want(t, c, "OK", "MSET", "read", large, "taken", large)
				time.Sleep(time.Second)

				w.net.Cut(leader.ip, followers[0].ip)
				p := c.Pipeline()
				taken, before := p.GetDel(background, "taken"), p.Get(background, "read")
				p.Append(background, "read", "y")
				after := p.Get(background, "read")
				var commands sync.WaitGroup
				commands.Go(func() {
					if _, err := p.Exec(background); err != nil {
						t.Error(err)
					}
				})
				time.Sleep(100 * time.Millisecond)
				leader.kill()
				commands.Wait()
				if taken.Val() != large || before.Val() != large || after.Val() != large+"y" {
					t.Errorf("the replies have %d, %d and %d bytes", len(taken.Val()), len(before.Val()),
						len(after.Val()))
				}
			})
		})
	}
}
