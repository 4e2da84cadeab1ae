package resp

import (
	"net"
	"strconv"
	"strings"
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

// Anyone may connect to a Sentinel port without a password.
func TestASentinelKeepsLittleForAClient(t *testing.T) {
	_, c := sentinelClients(t)
	long := strings.Repeat("x", 1000)
	for _, call := range []string{
		"CLIENT SETNAME", "CLIENT SETINFO lib-name", "HELLO 2 SETNAME", "PSUBSCRIBE", "SUBSCRIBE",
	} {
		if got := c.ask(call + " " + long); !strings.HasPrefix(got, "-ERR a Sentinel") {
			t.Errorf("%s: %.60s", call, got)
		}
	}
	c.wantPrefixes([]cmdCase{{"HELLO 2 AUTH default " + long, `["server"`}})
	for i := range 64 {
		c.wantPrefixes([]cmdCase{{"SUBSCRIBE " + strconv.Itoa(i), `["subscribe"`}})
	}
	c.wantPrefixes([]cmdCase{{"PSUBSCRIBE *", "-ERR a Sentinel"}})
}
