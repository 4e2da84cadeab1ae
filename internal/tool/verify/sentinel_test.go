package verify

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLongestPauses(t *testing.T) {
	at := func(seconds ...int64) (times []time.Time) {
		for _, s := range seconds {
			times = append(times, time.Unix(s, 0))
		}
		return times
	}
	acks := [machineCount][]time.Time{at(1, 19, 20, 21), at(1, 13, 15, 17, 19), at(1, 11, 13, 15, 17, 19, 22, 24)}
	strikes := []strike{{faultPartition, 0, time.Unix(10, 0)}, {faultKill, 1, time.Unix(20, 0)}}
	// The client beside the machine that was hit does not count. One that never writes again does.
	want := pauses{faultPartition: 3 * time.Second, faultKill: 4 * time.Second}
	if got := longestPauses(acks, strikes, time.Unix(25, 0)); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestANetworkPartitionSeparatesSeekers(t *testing.T) {
	server, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	addr := server.Addr().String()
	s := newSeekers([]string{addr}, map[string]endpoint{addr: {0, addr}})
	defer s.close()
	var conns []net.Conn
	for machine := range 2 {
		conn, err := s.dial(t.Context(), machine, addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	s.partition(1 << 0)
	for machine, conn := range conns {
		if _, err := conn.Write([]byte("x")); (err == nil) != (machine == 0) {
			t.Errorf("a write from machine %d: %v", machine, err)
		}
	}
	if err := s.send(t.Context(), 1, "SET", "k", "v").Err(); !errors.Is(err, errNoMaster) || outcomeOf(err) != refused {
		t.Errorf("a command that reaches no Sentinel: %v", err)
	}
}

func TestSentinelReport(t *testing.T) {
	const want = `
               network partition    kill  lost disk
shoal                     1.25 s  0.10 s     1.00 s
Redis 7.4.1               2.50 s  2.00 s    12.00 s
`
	const ms = time.Millisecond
	r := passingReport()
	r.pauses = []pauses{{1250 * ms, 100 * ms, 1000 * ms}, {2500 * ms, 2000 * ms, 12000 * ms}}
	got := printed(r)
	for _, part := range slices.Concat([]string{want, "3 Sentinels"}, watchedSettings, sentinelSettings) {
		if !strings.Contains(got, part) {
			t.Errorf("%q is missing from:%s", part, got)
		}
	}
	if strings.Contains(got, "cluster-node-timeout") {
		t.Errorf("the report describes a Redis Cluster:%s", got)
	}
}
