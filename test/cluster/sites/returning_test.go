package sites

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// The returning node takes over its partitions while the lists are still behind its backlog, and sends the pops home.
func TestPopsFollowPushesThatAReturningNodeHasMissed(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		us := CoordinatorFirst(t, "{a}", x.Sites["us"]...)
		returning, c := us[0], us[1].Client(NoRetries, ManyConnections)
		x.Net.Isolate(returning.IP)
		time.Sleep(3 * time.Second)
		for i := range 2000 {
			Do(t, c, "SET", fmt.Sprint("{a}backlog", i), RandomValue(2<<10))
		}
		popped := make([]bool, 200)
		list := func(i int) string { return fmt.Sprint("{a}list", i) }
		for i := range popped {
			Want(t, c, 3, "RPUSH", list(i), "a", "b", "c")
		}
		x.Net.SetBandwidth(func(_, to string) int {
			if to == returning.IP {
				return 1 << 20
			}
			return 0
		})
		x.Net.HealAll()
		var pops sync.WaitGroup
		for i := range popped {
			pops.Go(func() {
				first, err := c.LPop(Background, list(i)).Result()
				popped[i] = first == "a"
				if !popped[i] && (err == nil || errors.Is(err, redis.Nil)) {
					t.Errorf("LPOP %s returned %q", list(i), first)
				}
			})
			time.Sleep(20 * time.Millisecond)
		}
		pops.Wait()
		time.Sleep(20 * time.Second)
		replica, checked := returning.Client(OneConnection), 0
		Do(t, replica, "READONLY")
		for i := range popped {
			if popped[i] {
				Want(t, replica, 2, "LLEN", list(i))
				checked++
			}
		}
		if checked < len(popped)/2 {
			t.Errorf("only %d pops have succeeded", checked)
		}
	})
}
