package node

import (
	"fmt"

	"shoal/internal/strong"
	"shoal/ring"
)

// leaderPatience is for how many ms after its start a node is not ready while a strong database has no leader. Without
// that limit, one database that has lost its majority would keep every restarted node away from clients.
const leaderPatience = 30_000

// describeStrongBacklog says what the strong databases wait for before this node is ready; "" if nothing. A standalone
// cluster always needs a leader for database 0. uptime is in ms.
func describeStrongBacklog(m *ring.Map, self ring.NodeID, statuses []strong.Status, uptime int64) string {
	modes := m.Modes()
	for _, s := range statuses {
		switch owner := m.Position(m.Home(s.DB), self) >= 0; {
		case modes[s.DB].Mode != ring.Strong:
		case s.Leader == 0 && s.DB != 0 && uptime >= leaderPatience:
		case s.Leader == 0 || s.Role == strong.Leader && !s.Serving:
			return fmt.Sprintf(`strong database %d cannot take writes yet: start a majority of its replicas, and see `+
				`"shoal strong status"`, s.DB)
		case owner && s.Role != strong.Leader && s.Role != strong.Follower:
			return fmt.Sprintf(`the replica of strong database %d does not vote yet: see "shoal strong status"`, s.DB)
		}
	}
	return ""
}
