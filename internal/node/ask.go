package node

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"sync"

	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// Nodes that have no connection with each other ask one question at a time (tcp.Transport.Request). Exactly one field
// is set.
type question struct {
	Bootstrap *ring.BootstrapMessage `json:"Founding,omitempty"` // a node without a map asks who has one
	Join      *member.JoinRequest    `json:"Join,omitempty"`     // ... asks a member to be taken in
	Probe     *knock                 `json:"Knock,omitempty"`    // a member looks for another one
	Script    *scriptQuestion        `json:"Script,omitempty"`   // a member looks for a script, or tells of one
	Config    *configRequest         `json:"Config,omitempty"`   // a member announces its settings, or runs CONFIG
	Holdings  bool                   `json:"Holdings,omitempty"` // a member looks at what others hold
	Forced    []byte                 `json:"Forced,omitempty"`   // a member: go on by this map, since most others are lost
	Found     bool                   `json:"Found,omitempty"`    // an operator: found a cluster with whoever is there
}

// answer has the fields that the question asks for. Map is the encoded ring map of who answers.
type answer struct {
	Bootstrap *ring.BootstrapMessage `json:"Founding,omitempty"`
	Map       []byte                 `json:"Map,omitempty"`
	Replaces  bool                   `json:"Replaces,omitempty"` // the joining node replaces a member that was gone
	Retry     string                 `json:"Retry,omitempty"`    // not now
	Refused   string                 `json:"Refused,omitempty"`  // never
	Node      ring.NodeID            `json:"Node,omitempty"`     // who answers a knock, or for its holdings
	Holdings  *holdings              `json:"Holdings,omitempty"`
	Script    []byte                 `json:"Script,omitempty"` // its text
	Config    *configReply           `json:"Config,omitempty"`
	Running   *place                 `json:"Running,omitempty"` // another process of the node that knocks is connected
	Places    map[ring.NodeID]place  `json:"Places"`
	Users     []byte                 `json:"Users,omitempty"` // for a joining node, before it admits clients
}

// maxAddresses bounds what names may stand for.
const maxAddresses = 64

// asker puts questions to whoever answers at an address.
type asker struct {
	transport *tcp.Transport
	resolve   func(ctx context.Context, host string) ([]string, error) // nil: all hosts are addresses
}

// ask puts a question to the node at an address, which is no name.
func (r *asker) ask(ctx context.Context, addr string, q question) (answer, error) {
	raw, err := json.Marshal(q)
	if err != nil {
		return answer{}, err
	}
	if raw, err = r.transport.Request(ctx, addr, raw); err != nil {
		return answer{}, err
	}
	var a answer
	if err := json.Unmarshal(raw, &a); err != nil {
		return answer{}, errors.New("its answer cannot be read")
	}
	return a, nil
}

// heard is what came back from an address.
type heard struct {
	addr string
	answer
	err error
}

// askAll puts a question to all addresses at once. To a node without a map the first one that it hears of is enough.
func (r *asker) askAll(ctx context.Context, addrs []string, q question) []heard {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := make([]heard, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			a, err := r.ask(ctx, addr, q)
			if out[i] = (heard{addr, a, err}); a.Map != nil && q.Bootstrap != nil {
				cancel()
			}
		})
	}
	all.Wait()
	return out
}

// addresses are what an address stands for today: a name may be that of many machines, and of others tomorrow.
func (r *asker) addresses(ctx context.Context, addr string) []string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || r.resolve == nil || net.ParseIP(host) != nil {
		return []string{addr}
	}
	hosts, err := r.resolve(ctx, host)
	if err != nil {
		return nil // it may be known in a moment
	}
	out := make([]string, 0, len(hosts))
	for _, h := range hosts[:min(len(hosts), maxAddresses)] {
		out = append(out, net.JoinHostPort(h, port))
	}
	return out
}

// allAddresses are what several addresses stand for, each once.
func (r *asker) allAddresses(ctx context.Context, addrs []string) []string {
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

// onStranger answers a question. The other end has proven that it holds the cluster's secret.
func (n *Node) onStranger(from tcp.Identity, frame []byte) []byte {
	var q question
	a := answer{Refused: "the question cannot be read"}
	if err := json.Unmarshal(frame, &q); err == nil {
		switch {
		case q.Bootstrap != nil && q.Bootstrap.Member.ID == from.Node:
			a = n.entrant.answerFounding(*q.Bootstrap)
		case q.Join != nil && q.Join.Member.ID == from.Node:
			a = n.admitMember(*q.Join)
		case q.Probe != nil && q.Probe.Member.ID == from.Node:
			a = n.knocker.answer(from, *q.Probe)
		case q.Script != nil:
			a = answer{Script: n.catalog.answer(*q.Script)}
		case q.Config != nil:
			a = answer{Config: n.config.peers.answer(from.Node, *q.Config)}
		case q.Holdings:
			a = answer{Node: n.id.Node, Holdings: n.holdings()}
		case q.Forced != nil:
			a = answerForced(n.id.Node, q.Forced, n.followForced)
		case q.Found:
			a = n.entrant.foundNow()
		}
	}
	raw, err := json.Marshal(a)
	if err != nil {
		return nil
	}
	return raw
}
