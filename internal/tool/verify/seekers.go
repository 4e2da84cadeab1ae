package verify

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	masterName = "mymaster"
	// seekerPool exceeds the dials that can fail during one fault. After as many failures in a row as its pool has
	// places, go-redis dials only once a second, which would count as the server's pause.
	seekerPool = 4096
)

// errNoMaster is the outcome of a command that found no master to execute it.
var errNoMaster = errors.New("no master was reached")

// endpoint is where an announced address leads.
type endpoint struct {
	machine int
	addr    string
}

// seekers are the clients of one system that find the master through Sentinel, one beside each machine. A network
// partition closes their connections to the other side, and refuses new ones.
type seekers struct {
	clients   [machineCount]*redis.Client
	endpoints map[string]endpoint // by announced address

	mu     sync.Mutex
	cutOff nodeSet // of machines
	open   map[*seekerConn]bool
	acks   [machineCount][]time.Time // of the unique writes
}

func newSeekers(sentinels []string, endpoints map[string]endpoint) *seekers {
	s := &seekers{endpoints: endpoints, open: map[*seekerConn]bool{}}
	for machine := range machineCount {
		// The client never retries, so each command is sent at most once.
		s.clients[machine] = redis.NewFailoverClient(&redis.FailoverOptions{
			MasterName: masterName, SentinelAddrs: sentinels, MaxRetries: -1, DialerRetries: 1, PoolSize: seekerPool,
			Protocol: 2, DisableIdentity: true,
			DialTimeout: clientTimeout, ReadTimeout: clientTimeout, WriteTimeout: clientTimeout,
			Dialer: func(ctx context.Context, _, addr string) (net.Conn, error) { return s.dial(ctx, machine, addr) },
		})
		s.clients[machine].AddHook(markUnsent{})
	}
	return s
}

// markUnsent turns every failure to find the master or to connect to it into errNoMaster.
type markUnsent struct{}

// DialHook keeps only the text of the cause, which may be a Sentinel's null reply and must not pass for the master's.
func (markUnsent) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := next(ctx, network, addr)
		if err != nil {
			return nil, fmt.Errorf("%w: %s", errNoMaster, err.Error())
		}
		return conn, nil
	}
}

// ProcessHook changes nothing.
func (markUnsent) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

// ProcessPipelineHook changes nothing.
func (markUnsent) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// seekerConn is a connection between two machines.
type seekerConn struct {
	*net.TCPConn
	from, to  int
	announced net.Addr
	forget    func()
}

// RemoteAddr is the announced address, which go-redis compares with that of a new master.
func (c *seekerConn) RemoteAddr() net.Addr { return c.announced }

// Close ends the connection.
func (c *seekerConn) Close() error {
	c.forget()
	return c.TCPConn.Close()
}

func (s *seekers) dial(ctx context.Context, from int, addr string) (net.Conn, error) {
	to, known := s.endpoints[addr]
	announced, err := net.ResolveTCPAddr("tcp4", addr)
	if !known || err != nil {
		return nil, fmt.Errorf("%s is not a node of this cluster", addr)
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp4", to.addr)
	if err != nil {
		return nil, err
	}
	c := &seekerConn{TCPConn: conn.(*net.TCPConn), from: from, to: to.machine, announced: announced}
	c.forget = func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.open, c)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cutOff.has(c.from) != s.cutOff.has(c.to) {
		return nil, errors.Join(errOtherSide, conn.Close())
	}
	s.open[c] = true
	return c, nil
}

// partition separates the clients of some machines from the other machines, and the other way round. 0 heals.
func (s *seekers) partition(machines nodeSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cutOff = machines
	for c := range s.open {
		if machines.has(c.from) != machines.has(c.to) {
			_ = c.TCPConn.Close() // its client sees the failure
		}
	}
}

func (s *seekers) send(ctx context.Context, machine int, args ...any) *redis.Cmd {
	reply := s.clients[machine].Do(ctx, args...)
	if redis.IsReadOnlyError(reply.Err()) { // from a former master
		reply.SetErr(errNoMaster)
	}
	return reply
}

// sendTimed is send, and notes when the command was acknowledged.
func (s *seekers) sendTimed(ctx context.Context, machine int, args ...any) *redis.Cmd {
	reply := s.send(ctx, machine, args...)
	if reply.Err() == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.acks[machine] = append(s.acks[machine], time.Now())
	}
	return reply
}

func (s *seekers) close() {
	for _, client := range s.clients {
		_ = client.Close()
	}
}

// strike is a fault that has hit a machine.
type strike struct {
	kind    faultKind
	machine int
	at      time.Time
}

// pauses is the longest time without an acknowledged write, for each kind of fault.
type pauses [faultKinds]time.Duration

// longestPauses looks at each client from one fault until the next, or until the end. It leaves out the client beside
// the machine that was hit.
func longestPauses(acks [machineCount][]time.Time, strikes []strike, end time.Time) (longest pauses) {
	for i, s := range strikes {
		until := end
		if i+1 < len(strikes) {
			until = strikes[i+1].at
		}
		for machine, times := range acks {
			if machine != s.machine {
				longest[s.kind] = max(longest[s.kind], longestGap(times, s.at, until))
			}
		}
	}
	return longest
}

// longestGap returns the longest part of an interval that holds none of the sorted times.
func longestGap(times []time.Time, from, until time.Time) (longest time.Duration) {
	for _, t := range times {
		if t.After(from) && t.Before(until) {
			longest, from = max(longest, t.Sub(from)), t
		}
	}
	return max(longest, until.Sub(from))
}
