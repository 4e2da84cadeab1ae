package resp

import (
	"net"
	"testing"
)

// willingCluster is a SentinelCluster in which every failover succeeds.
type willingCluster struct{}

func (willingCluster) HasMaster() bool           { return true }
func (willingCluster) Sentinels() []SentinelPeer { return nil }
func (willingCluster) Failover() error           { return nil }

// sentinelClients connects to a node without a password, and to its Sentinel port.
func sentinelClients(t *testing.T) (data, sentinel *cmdClient) {
	t.Helper()
	node, address := cmdServe(t, newCmdBackend())
	s := NewSentinel(SentinelOptions{
		Name: "mymaster", Cluster: willingCluster{}, Backend: stubBackend{}, IsOpenTo: node.IsOpenTo,
		IsLoopback: func(net.Addr) bool { return true },
	})
	return cmdDial(t, address), pipeClient(t, s.Server)
}

func TestFailoverNeedsTheRightsOfTheDefaultUser(t *testing.T) {
	data, sentinel := sentinelClients(t)
	sentinel.dialogue([]cmdCase{{"SENTINEL FAILOVER mymaster", "+OK"}})
	data.dialogue([]cmdCase{{"ACL SETUSER default -@admin", "+OK"}})
	data.wantPrefixes([]cmdCase{{"RING PREFER n1", "-NOPERM"}})
	sentinel.wantPrefixes([]cmdCase{{"SENTINEL FAILOVER mymaster", "-NOPERM"}})
}
