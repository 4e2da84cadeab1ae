package membership

import (
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestClusterMeetNeedsOneMemberAmongTheAddressesOfAName(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2 := w.Machine("n1").Up(), w.Machine("n2").Up()
		Check(t, w.Machine("n3", Joining("n9")).Start())
		w.Names.Store("seed", []string{IPOf("n3"), IPOf("n9")})
		WantError(t, n2.Client(), "ERR the node at seed:16379 has no cluster yet", "CLUSTER", "MEET", "seed", 6379)
		w.Names.Store("seed", []string{IPOf("n1"), IPOf("n9")})
		Want(t, n2.Client(), "OK", "CLUSTER", "MEET", "seed", 6379)
		restartsEmpty(n2)
		w.Together(30*time.Second, n1, n2)
	})
}
