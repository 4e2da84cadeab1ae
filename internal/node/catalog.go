package node

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"shoal/internal/script"
	"shoal/resp"
	"shoal/ring"
)

// scriptQuestion is a request about the catalog. Exactly one field is set. Older releases answer a request whose field
// they do not know with an empty reply.
type scriptQuestion struct {
	SHA    string `json:"SHA,omitempty"`    // return the text of this script
	Text   []byte `json:"Text,omitempty"`   // load this script
	Forget bool   `json:"Forget,omitempty"` // flush all scripts

	Libraries bool   `json:"Libraries,omitempty"` // return all library entries
	News      []byte `json:"News,omitempty"`      // merge these library entries; the reply is empty or a catalogReply

	Users    bool   `json:"Users,omitempty"`    // return all user entries
	UserNews []byte `json:"UserNews,omitempty"` // merge these user entries; the reply is empty or a catalogReply

	Digests  bool        `json:"Digests,omitempty"`  // return a catalogReply with both digests
	SyncFrom ring.NodeID `json:"PullFrom,omitempty"` // fetch and merge this member's entries; return a catalogReply
}

// catalogReply answers the requests that return neither a script nor entries.
type catalogReply struct {
	Users     string `json:"Users,omitempty"`
	Libraries string `json:"Libraries,omitempty"`
	Error     string `json:"Error,omitempty"`
}

// catalog is the state that every member holds in full, outside the partitions: scripts, function libraries and users.
// Libraries and users are stored in the data directory and replicated (see catalog_sync.go). Scripts are only a cache.
type catalog struct {
	n         *Node
	scripts   *resp.Scripts
	libraries *resp.Libraries
	users     *resp.Users
	sync      catalogSync
}

var (
	_ resp.ScriptPeers = (*catalog)(nil)
	_ catalogPeers     = (*catalog)(nil)
)

func (c *catalog) answer(q scriptQuestion) []byte {
	switch {
	case q.Libraries:
		return c.libraries.All()
	case q.Users:
		return c.users.All()
	case q.UserNews != nil:
		return c.confirm(c.n.server.LearnUsers(q.UserNews))
	case q.News != nil:
		return c.confirm(c.libraries.Merge(q.News))
	case q.Digests:
		return catalogReply{Users: c.users.Digest(), Libraries: c.libraries.Digest()}.encode()
	case q.SyncFrom != 0:
		return c.confirm(c.sync.pullFrom(c.n.ctx, q.SyncFrom))
	case q.Forget:
		c.scripts.Forget()
	case q.Text != nil:
		_, _ = c.scripts.Load(q.Text) // the sender has compiled it
	default:
		if p := c.scripts.Named([]byte(q.SHA)); p != nil {
			return p.Text
		}
	}
	return nil
}

// confirm is the reply to a request that changes users or libraries.
func (c *catalog) confirm(err error) []byte {
	if err != nil {
		c.n.log.Warn("cannot store users or function libraries from another node", "cause", err)
		return catalogReply{Error: err.Error()}.encode()
	}
	return catalogReply{}.encode()
}

func (r catalogReply) encode() []byte {
	raw, err := json.Marshal(r)
	if err != nil {
		panic(err) // strings always encode
	}
	return raw
}

func (c *catalog) Script(sha string) []byte {
	for _, a := range c.ask(scriptQuestion{SHA: sha}) {
		if a.err == nil && a.Script != nil && script.SHA(a.Script) == sha {
			return a.Script
		}
	}
	return nil
}

func (c *catalog) LearnScript(text []byte) { c.ask(scriptQuestion{Text: text}) }
func (c *catalog) ForgetScripts()          { c.ask(scriptQuestion{Forget: true}) }

func (c *catalog) Libraries() (all [][]byte) {
	for _, a := range c.ask(scriptQuestion{Libraries: true}) {
		if a.err == nil && a.Script != nil {
			all = append(all, a.Script)
		}
	}
	return all
}

// recoverLibraries loads the function libraries from the data directory.
func (c *catalog) recoverLibraries() error {
	raw, err := c.n.store.Meta(metaLibraries)
	if err == nil && raw != nil {
		err = c.libraries.Merge(raw)
	}
	if err != nil {
		return c.n.opts.unusable("the function libraries are corrupt: %w", err)
	}
	c.libraries.Save = func(all []byte) error { return c.n.store.SetMeta(metaLibraries, all) }
	return nil
}

// recoverUsers loads the users from the data directory.
func (c *catalog) recoverUsers() error {
	c.users.PasswordAt = c.n.opts.PasswordAt
	raw, err := c.n.store.Meta(metaUsers)
	if err == nil {
		err = c.users.Keep(raw, func(all []byte) error { return c.n.store.SetMeta(metaUsers, all) })
	}
	if err != nil {
		return c.n.opts.unusable("the users are corrupt: %w", err)
	}
	c.replicate()
	return nil
}

// replicate connects the users and libraries to the other members.
func (c *catalog) replicate() {
	users := newUserSet(c.users, func(entries []byte) error { return c.n.server.LearnUsers(entries) })
	libraries := newLibrarySet(c.libraries)
	c.sync = catalogSync{
		self: c.n.id.Node, peers: c, sets: []*replicatedSet{users, libraries},
		timeout: max(minConfirmTimeout, 2*c.n.opts.Timeout),
	}
	c.users.Publish = func(entries []byte) error { return c.sync.publish(c.n.ctx, users, entries) }
	c.libraries.Publish = func(entries []byte) error { return c.sync.publish(c.n.ctx, libraries, entries) }
}

// join takes the users of the cluster that this node joins, before the node serves any data.
func (c *catalog) join(users []byte, replaces bool) error {
	if users == nil {
		return nil
	}
	return c.n.server.JoinUsers(users, replaces)
}

// run compares the catalog with one member after another until the node stops.
func (c *catalog) run() {
	ticker := time.NewTicker(catalogCompareEvery)
	defer ticker.Stop()
	for turn := uint64(c.n.id.Node); ; turn++ {
		select {
		case <-c.n.ctx.Done():
			return
		case <-ticker.C:
		}
		if peers := c.reachable(); len(peers) > 0 {
			c.compare(peers[turn%uint64(len(peers))].ID)
		}
	}
}

// compare brings the users and libraries of this node and a member to the same state.
func (c *catalog) compare(peer ring.NodeID) {
	if err := c.sync.compare(c.n.ctx, peer); err != nil && c.n.ctx.Err() == nil {
		c.n.log.Warn("cannot compare users and function libraries; will retry",
			"peer", c.n.directory.nameOf(peer), "cause", err)
	}
}

// reachable lists the other members to which this node is connected.
func (c *catalog) reachable() (peers []ring.Member) {
	if m := c.n.directory.shown.Load(); m != nil {
		for _, x := range m.Members {
			if x.ID != c.n.id.Node && (backend{c.n}).Live(x.ID) {
				peers = append(peers, x)
			}
		}
	}
	return peers
}

func (c *catalog) request(ctx context.Context, peer ring.Member, q scriptQuestion) ([]byte, error) {
	err := errors.New("its address does not resolve")
	for _, a := range c.n.asker.askAll(ctx, c.n.asker.addresses(ctx, peer.Peer), question{Script: &q}) {
		switch {
		case a.err != nil:
			err = a.err
		case a.Refused != "":
			err = errors.New(a.Refused)
		default:
			return a.Script, nil
		}
	}
	return nil, err
}

// ask sends a request to all reachable members, once.
func (c *catalog) ask(q scriptQuestion) []heard {
	var addrs []string
	for _, x := range c.reachable() {
		addrs = append(addrs, x.Peer)
	}
	ctx, cancel := context.WithTimeout(c.n.ctx, c.n.opts.Timeout)
	defer cancel()
	return c.n.asker.askAll(ctx, c.n.asker.allAddresses(ctx, addrs), question{Script: &q})
}
