package strong

import (
	"testing"

	. "shoal/test/cluster"
)

func TestAStrongWriteLimitsWaitAOFOnlyUntilThatHasAnswered(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, _ := w.ThreeWithAStrongDatabase()
		converse(t, leader.Client().Conn(), `
			SELECT 1 => OK
			SET s 1 => OK
			SELECT 0 => OK
			SET m 1 => OK
			WAITAOF 1 2 0 => [1 1]
			WAITAOF 1 2 0 => [1 1]
			SET m 2 => OK
			WAITAOF 1 2 0 => [1 2]
			MOVE m 1 => 1
			SET m 3 => OK
			WAITAOF 1 2 0 => [1 1]`)
	})
}
