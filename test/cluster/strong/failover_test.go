package strong

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// The leader's messages stop reaching one follower, so that it commits that follower's writes but cannot answer them.
func TestAFailoverLosesNoPoppedJobAndFailsNoCommand(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.ThreeWithAStrongDatabase()
		c := followers[0].Client(Database(1))
		Want(t, c, 3, "RPUSH", "jobs", "first", "second", "third")

		var commands sync.WaitGroup
		w.Net.Cut(leader.IP, followers[0].IP)
		commands.Go(func() { Want(t, c, "[jobs first]", "BLPOP", "jobs", 0) })
		time.Sleep(100 * time.Millisecond)
		Want(t, followers[1].Client(Database(1)), "[second third]", "LRANGE", "jobs", 0, -1)
		w.Net.CutBoth(leader.IP, followers[0].IP)
		commands.Go(func() { Want(t, c, 1, "INCR", "never reaches the old leader") })
		time.Sleep(50 * time.Millisecond)
		leader.Kill()
		commands.Wait()
		Want(t, c, "[second third]", "LRANGE", "jobs", 0, -1)
	})
}

// The leader runs one write whose answer is lost, and never gets the other.
func TestABrokenLinkToTheLeaderFailsNoCommand(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.ThreeWithAStrongDatabase()
		c := followers[0].Client(Database(1), NoRetries)
		Want(t, c, 1, "INCR", "n")

		var commands sync.WaitGroup
		w.Net.Cut(leader.IP, followers[0].IP)
		commands.Go(func() { Want(t, c, 2, "INCR", "n") })
		time.Sleep(100 * time.Millisecond)
		w.Net.CutBoth(leader.IP, followers[0].IP)
		commands.Go(func() { Want(t, c, 3, "INCR", "n") })
		commands.Wait()
		for i := range 100 { // the leadership returns to the first owner meanwhile
			time.Sleep(100 * time.Millisecond)
			Want(t, c, 4+i, "INCR", "n")
		}
	})
}

func TestAReadGoesAroundASilentLinkToTheLeader(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.ThreeWithAStrongDatabase()
		c := followers[0].Client(Database(1), NoRetries)
		Want(t, c, "OK", "SET", "k", "v")
		w.Net.CutBoth(leader.IP, followers[0].IP)
		began := time.Now()
		Want(t, c, "v", "GET", "k")
		if time.Since(began) > 600*time.Millisecond { // of virtual time
			t.Errorf("the read took %v, so it has waited for the connection to close", time.Since(began))
		}
	})
}

// The worker's node is cut off after it has sent the pop, for longer than any deadline.
func TestABlockingPopWaitsOutANetworkPartitionForItsJob(t *testing.T) {
	for _, worker := range []string{"leader", "follower"} {
		t.Run(worker, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				alone, others := w.ThreeWithAStrongDatabase()
				if worker == "follower" {
					alone, others[0] = others[0], alone
				}
				c := alone.Client(Database(1), NoRetries)
				Want(t, c, 2, "RPUSH", "jobs", "first", "second")

				for _, m := range others {
					w.Net.Cut(m.IP, alone.IP)
				}
				var pop sync.WaitGroup
				pop.Go(func() { Want(t, c, "[jobs first]", "BLPOP", "jobs", 2) })
				time.Sleep(10 * time.Second)
				Want(t, others[0].Client(Database(1)), "[second]", "LRANGE", "jobs", 0, -1)
				w.Net.HealAll()
				pop.Wait()
			})
		})
	}
}

func TestTheSmallerSideOfAStrongDatabaseRefusesAndBlockedClientsStay(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(WriteAlone)
		w.MakeStrong(1, n1, n2, n3)
		leader, followers := w.StrongLeader(1, n1, n2, n3)
		var blocked sync.WaitGroup
		blocked.Go(func() { Want(t, followers[0].Client(Database(1)), "[jobs new]", "BLPOP", "jobs", 20) })
		time.Sleep(100 * time.Millisecond)
		for _, m := range followers {
			w.Net.CutBoth(leader.IP, m.IP)
		}
		time.Sleep(500 * time.Millisecond)

		alone := leader.Client(Database(1), NoRetries)
		for _, command := range [][]any{{"SET", "refused", 1}, {"GET", "refused"}} {
			if err := alone.Do(context.Background(), command...).Err(); err == nil ||
				!strings.HasPrefix(err.Error(), "CLUSTERDOWN") {
				t.Errorf("%v: %v", command, err)
			}
		}
		Want(t, leader.Client(), "OK", "SET", "merging", 1)
		Want(t, followers[1].Client(Database(1)), 1, "RPUSH", "jobs", "new")
		blocked.Wait()
		w.Net.HealAll()
		w.Together(15*time.Second, n1, n2, n3)
		Want(t, alone, 0, "EXISTS", "refused", "jobs")
	})
}

// The leader commits the writes of a pipeline, and fails before it can answer. Each read must see exactly the writes
// before it, whatever the size of its reply.
func TestAPipelineWithLargeRepliesCompletesInAFailover(t *testing.T) {
	for _, size := range []int{10 << 10, 1200 << 10} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				leader, followers := w.ThreeWithAStrongDatabase()
				c, large := followers[0].Client(Database(1), NoRetries), strings.Repeat("x", size)
				Want(t, c, "OK", "MSET", "read", large, "taken", large)
				time.Sleep(time.Second)

				w.Net.Cut(leader.IP, followers[0].IP)
				p := c.Pipeline()
				taken, before := p.GetDel(Background, "taken"), p.Get(Background, "read")
				p.Append(Background, "read", "y")
				after := p.Get(Background, "read")
				var commands sync.WaitGroup
				commands.Go(func() {
					if _, err := p.Exec(Background); err != nil {
						t.Error(err)
					}
				})
				time.Sleep(100 * time.Millisecond)
				leader.Kill()
				commands.Wait()
				if taken.Val() != large || before.Val() != large || after.Val() != large+"y" {
					t.Errorf("the replies have %d, %d and %d bytes", len(taken.Val()), len(before.Val()),
						len(after.Val()))
				}
			})
		})
	}
}
