package node

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/conflict"
	"shoal/internal/discovery"
	"shoal/internal/member"
	"shoal/internal/snapshot/online"
	"shoal/internal/timeline"
	"shoal/internal/topkeys"
	"shoal/internal/transport/tcp"
	"shoal/resp"
	"shoal/ring"
)

// request is what nodes send each other outside their peer connection, one at a time (tcp.Transport.Request). Exactly
// one field is set, apart from Vitals and Forward. Its JSON is a wire format.
type request struct {
	Bootstrap *ring.BootstrapMessage `json:"Founding,omitempty"` // a node without a map looks for one
	Join      *member.JoinRequest    `json:"Join,omitempty"`     // a node without a map asks to be admitted
	Probe     *discovery.Probe       `json:"Knock,omitempty"`    // a member looks for another
	Catalog   *catalog.Request       `json:"Script,omitempty"`   // scripts, function libraries or users
	Config    *configRequest         `json:"Config,omitempty"`   // a member announces its settings, or runs CONFIG
	Holdings  bool                   `json:"Holdings,omitempty"` // a member collects reports for a RING command
	Forced    []byte                 `json:"Forced,omitempty"`   // restart with this map of RING FORCE
	Init      bool                   `json:"Found,omitempty"`    // shoal init: bootstrap with the reachable nodes
	Snapshot  *online.Request        `json:"Snapshot,omitempty"` // a member reads a snapshot of a partition
	Settle    *admin.SettleRequest   `json:"Settle,omitempty"`   // a step of IMPORT SETTLE

	ConflictLog *conflictLogRequest   `json:"ConflictLog,omitempty"`
	TopKeys     *topkeys.Request      `json:"TopKeys,omitempty"`
	Recover     *admin.RecoverRequest `json:"Recover,omitempty"`
	Clients     *resp.ClientRequest   `json:"Clients,omitempty"`
	Timeline    *timelineRequest      `json:"Timeline,omitempty"`

	Vitals  bool        `json:"Vitals,omitempty"`  // with Holdings: include the vitals
	Forward *forwarding `json:"Forward,omitempty"` // the request is meant for another member
}

// reply has the fields that the request asks for. Its JSON is a wire format.
type reply struct {
	Bootstrap   *ring.BootstrapMessage `json:"Founding,omitempty"`
	Level       ring.Level             `json:"Level,omitempty"`    // with Bootstrap: that node's feature level
	Map         []byte                 `json:"Map,omitempty"`      // the encoded ring map of the node that answers
	Replaces    bool                   `json:"Replaces,omitempty"` // the joining node replaces a lost member
	Retry       string                 `json:"Retry,omitempty"`    // a temporary failure
	Refused     string                 `json:"Refused,omitempty"`  // a permanent failure
	Node        ring.NodeID            `json:"Node,omitempty"`     // the node that answers
	Holdings    *admin.Report          `json:"Holdings,omitempty"`
	Settled     *member.Obstacle       `json:"Settled,omitempty"`
	Catalog     []byte                 `json:"Script,omitempty"`
	Config      *configReply           `json:"Config,omitempty"`
	Duplicate   *discovery.Address     `json:"Running,omitempty"` // a connected process has the prober's ID
	Addresses   addresses              `json:"Places"`
	Users       []byte                 `json:"Users,omitempty"` // for a joining node, before it accepts clients
	Snapshot    *online.Reply          `json:"Snapshot,omitempty"`
	ConflictLog []conflict.Entry       `json:"ConflictLog,omitempty"`
	TopKeys     *topkeys.Reply         `json:"TopKeys,omitempty"`
	Clients     *resp.ClientReply      `json:"Clients,omitempty"`
	Timeline    *timeline.Report       `json:"Timeline,omitempty"`
	Forwarded   *reply                 `json:"Forwarded,omitempty"` // the reply to a forwarded request
}

// declined returns the reply to a request that failed.
func declined(err error) reply {
	if errors.As(err, new(member.Refusal)) {
		return reply{Refused: err.Error()}
	}
	return reply{Retry: err.Error()}
}

const (
	maxAddresses = 64              // that host names may resolve to, in total
	probeTimeout = 2 * time.Second // for finding out who answers at an address
)

var errUnresolved = errors.New("the host name does not resolve")

// requester sends requests to whichever node answers at an address.
type requester struct {
	transport *tcp.Transport
	resolve   func(ctx context.Context, host string) ([]string, error) // nil: names are dialled as they are
}

// within returns a context for requests that take at most the given time within a site.
func (r requester) within(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, timeout+r.transport.RequestAllowance())
}

// send sends a request to a resolved address.
func (r requester) send(ctx context.Context, addr string, q request) (reply, error) {
	raw, err := json.Marshal(q)
	if err != nil {
		return reply{}, err
	}
	if raw, err = r.transport.Request(ctx, addr, raw); err != nil {
		return reply{}, err
	}
	var a reply
	if err := json.Unmarshal(raw, &a); err != nil {
		return reply{}, errors.New("its reply is malformed")
	}
	return a, nil
}

// response is the outcome of a request to one address.
type response struct {
	addr string
	reply
	err error
}

// sendAll resolves addresses and sends a request to all of them at once. For a bootstrap request, the first reply with
// a ring map cancels the others.
func (r requester) sendAll(ctx context.Context, addrs []string, q request) []response {
	addrs = r.allAddresses(ctx, addrs)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := make([]response, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			a, err := r.send(ctx, addr, q)
			out[i] = (response{addr, a, err})
			if a.Map != nil && q.Bootstrap != nil {
				cancel()
			}
		})
	}
	all.Wait()
	return out
}

// addresses resolves host:port. A name may stand for several machines, and for others later.
func (r requester) addresses(ctx context.Context, addr string) []string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || r.resolve == nil || net.ParseIP(host) != nil {
		return []string{addr}
	}
	hosts, err := r.resolve(ctx, host)
	if err != nil {
		return nil // callers retry
	}
	out := make([]string, 0, len(hosts))
	for _, h := range hosts[:min(len(hosts), maxAddresses)] {
		out = append(out, net.JoinHostPort(h, port))
	}
	return out
}

// allAddresses resolves several addresses and removes duplicates.
func (r requester) allAddresses(ctx context.Context, addrs []string) []string {
	var out []string
	for _, a := range addrs {
		for _, x := range r.addresses(ctx, a) {
			if !slices.Contains(out, x) && len(out) < maxAddresses {
				out = append(out, x)
			}
		}
	}
	return out
}
