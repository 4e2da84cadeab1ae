package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"shoal/ring"
)

// Request is a request about the catalog. Exactly one field is set. Older releases answer a request whose field
// they do not know with an empty reply.
type Request struct {
	SHA    string `json:"SHA,omitempty"`    // return the text of this script
	Text   []byte `json:"Text,omitempty"`   // load this script
	Forget bool   `json:"Forget,omitempty"` // flush all scripts

	KillScripts   bool `json:"KillScripts,omitempty"`   // run SCRIPT KILL; the reply is one byte, a KillResult
	KillFunctions bool `json:"KillFunctions,omitempty"` // the same for FUNCTION KILL
	OldestScript  bool `json:"OldestScript,omitempty"`  // return a ScriptStatus, if a script is running

	Libraries      bool   `json:"Libraries,omitempty"` // return all library entries
	LibraryEntries []byte `json:"News,omitempty"`      // merge these library entries; the reply is empty or a Reply

	Users       bool   `json:"Users,omitempty"`    // return all user entries
	UserEntries []byte `json:"UserNews,omitempty"` // merge these user entries; the reply is empty or a Reply

	Saves       bool   `json:"Saves,omitempty"`       // return the times of the last saves
	SaveEntries []byte `json:"SaveEntries,omitempty"` // merge these times; the reply is empty or a Reply

	Policies      bool   `json:"Policies,omitempty"`      // return all entries of merge policies
	PolicyEntries []byte `json:"PolicyEntries,omitempty"` // merge these entries; the reply is empty or a Reply

	Digests  bool        `json:"Digests,omitempty"`  // return a Reply with the digests
	SyncFrom ring.NodeID `json:"PullFrom,omitempty"` // fetch and merge this member's entries; return a Reply
}

// Reply answers the requests that return neither a script nor entries.
type Reply struct {
	Users     string `json:"Users,omitempty"`
	Libraries string `json:"Libraries,omitempty"`
	Saves     string `json:"Saves,omitempty"`
	Policies  string `json:"Policies,omitempty"`
	Error     string `json:"Error,omitempty"`
}

// Store keeps small named values in the data directory.
type Store interface {
	Meta(key string) ([]byte, error)
	SetMeta(key string, value []byte) error
}

// Keys in the Store.
const (
	metaLibraries = "libraries"
	metaUsers     = "users"
	metaSaves     = "saves"
	metaPolicies  = "policies"
)

// Peers is the catalog's access to the other members.
type Peers interface {
	// Reachable lists the other members that this node reaches, directly or through a third.
	Reachable() []ring.Member
	// Request sends a request to one member and returns its reply.
	Request(ctx context.Context, peer ring.Member, q Request) ([]byte, error)
}

// Config is what a catalog needs from its node.
type Config struct {
	Self       ring.NodeID
	Commands   Commands
	Store      Store
	Peers      Peers
	Timeout    time.Duration // of an operation
	PasswordAt int64         // when the password file was modified, unix ms; 0: unknown
	NameOf     func(ring.NodeID) string
	Log        *slog.Logger

	// Broadcast sends a request to all reachable members, once, and returns the replies that are not empty.
	Broadcast func(Request) [][]byte
	// Allowance, if set, returns the time that requests need beyond Timeout, because members are in other sites.
	Allowance func() time.Duration
	// LearnUsers merges user entries and applies them to the open connections.
	LearnUsers func(entries []byte) error
}

// Catalog is one node's copy. It is safe for concurrent use.
type Catalog struct {
	ScriptCache *Scripts
	Functions   *Libraries
	Users       *Users
	Saves       *Saves
	Policies    *Policies

	ctx  context.Context
	cfg  Config
	sync replicator
}

// Open loads the replicated sets from the store. Replication stops when ctx ends.
func Open(ctx context.Context, cfg Config) (*Catalog, error) {
	c := &Catalog{
		ScriptCache: NewScripts(), Functions: NewLibraries(), Users: NewUsers(cfg.Commands), Saves: new(Saves),
		Policies: new(Policies), ctx: ctx, cfg: cfg,
	}
	if err := errors.Join(c.loadLibraries(), c.loadUsers(), c.loadSaves(), c.loadPolicies()); err != nil {
		return nil, err
	}
	users, libraries, saves := newUserSet(c.Users, cfg.LearnUsers), newLibrarySet(c.Functions), newSaveSet(c.Saves)
	policies := newPolicySet(c.Policies)
	c.sync = replicator{
		self: cfg.Self, peers: cfg.Peers, sets: []*replicatedSet{users, libraries, saves, policies},
		timeout: max(minConfirmTimeout, 2*cfg.Timeout), allowance: cfg.Allowance,
	}
	c.Users.Publish = func(entries []byte) error { return c.sync.publish(ctx, users, entries) }
	c.Functions.Publish = func(entries []byte) error { return c.sync.publish(ctx, libraries, entries) }
	c.Saves.Publish = func(entries []byte) error { return c.sync.publish(ctx, saves, entries) }
	c.Policies.Publish = func(entries []byte) error { return c.sync.publish(ctx, policies, entries) }
	return c, nil
}

func (c *Catalog) loadLibraries() error {
	raw, err := c.cfg.Store.Meta(metaLibraries)
	if err == nil && raw != nil {
		err = c.Functions.Merge(raw)
	}
	if err != nil {
		return fmt.Errorf("the function libraries are corrupt: %w", err)
	}
	c.Functions.Save = func(all []byte) error { return c.cfg.Store.SetMeta(metaLibraries, all) }
	return nil
}

func (c *Catalog) loadUsers() error {
	c.Users.PasswordAt = c.cfg.PasswordAt
	raw, err := c.cfg.Store.Meta(metaUsers)
	if err == nil {
		err = c.Users.Keep(raw, func(all []byte) error { return c.cfg.Store.SetMeta(metaUsers, all) })
	}
	if err != nil {
		return fmt.Errorf("the users are corrupt: %w", err)
	}
	return nil
}

func (c *Catalog) loadSaves() error {
	raw, err := c.cfg.Store.Meta(metaSaves)
	if err == nil {
		err = c.Saves.Merge(raw)
	}
	if err != nil {
		return fmt.Errorf("the time of the last backup is corrupt: %w", err)
	}
	c.Saves.Keep = func(all []byte) error { return c.cfg.Store.SetMeta(metaSaves, all) }
	return nil
}

func (c *Catalog) loadPolicies() error {
	raw, err := c.cfg.Store.Meta(metaPolicies)
	if err == nil {
		err = c.Policies.Merge(raw)
	}
	if err != nil {
		return fmt.Errorf("the merge policies are corrupt: %w", err)
	}
	c.Policies.Save = func(all []byte) error { return c.cfg.Store.SetMeta(metaPolicies, all) }
	return nil
}

// Answer handles another member's request.
func (c *Catalog) Answer(q Request) []byte {
	switch {
	case q.Libraries:
		return c.Functions.All()
	case q.Users:
		return c.Users.All()
	case q.UserEntries != nil:
		return c.confirm(c.cfg.LearnUsers(q.UserEntries))
	case q.LibraryEntries != nil:
		return c.confirm(c.Functions.Merge(q.LibraryEntries))
	case q.Saves:
		return c.Saves.All()
	case q.SaveEntries != nil:
		return c.confirm(c.Saves.Merge(q.SaveEntries))
	case q.Policies:
		return c.Policies.All()
	case q.PolicyEntries != nil:
		return c.confirm(c.Policies.Merge(q.PolicyEntries))
	case q.Digests:
		return Reply{
			Users: c.Users.Digest(), Libraries: c.Functions.Digest(), Saves: c.Saves.Digest(),
			Policies: c.Policies.Digest(),
		}.encode()
	case q.SyncFrom != 0:
		return c.confirm(c.sync.pullFrom(c.ctx, q.SyncFrom))
	case q.KillScripts, q.KillFunctions:
		return []byte{byte(c.ScriptCache.Kill(q.KillFunctions))}
	case q.OldestScript:
		return c.answerOldest()
	case q.Forget:
		c.ScriptCache.Forget()
	case q.Text != nil:
		_, _ = c.ScriptCache.Load(q.Text) // the sender has compiled it
	default:
		if p := c.ScriptCache.Named([]byte(q.SHA)); p != nil {
			return p.Text
		}
	}
	return nil
}

// confirm is the reply to a request that changes a replicated set.
func (c *Catalog) confirm(err error) []byte {
	if err != nil {
		c.cfg.Log.Warn("cannot store users, function libraries or merge policies from another node", "cause", err)
		return Reply{Error: err.Error()}.encode()
	}
	return Reply{}.encode()
}

func (r Reply) encode() []byte {
	raw, err := json.Marshal(r)
	if err != nil {
		panic(err) // strings always encode
	}
	return raw
}

// Libraries fetches the library entries of each other member.
func (c *Catalog) Libraries() [][]byte { return c.cfg.Broadcast(Request{Libraries: true}) }

// Fetch merges a member's replicated sets, which it reaches through other means than Config.Peers.
func (c *Catalog) Fetch(ctx context.Context, through Peers, peer ring.Member) error {
	s := c.sync
	s.peers = through
	return s.pullDiffering(ctx, peer, func(*replicatedSet, []byte) error { return nil })
}

// Run compares the catalog with one member after another until the node stops.
func (c *Catalog) Run() {
	ticker := time.NewTicker(compareEvery)
	defer ticker.Stop()
	for turn := uint64(c.cfg.Self); ; turn++ {
		select {
		case <-c.ctx.Done():
			return
		case <-ticker.C:
		}
		if peers := c.cfg.Peers.Reachable(); len(peers) > 0 {
			c.Compare(peers[turn%uint64(len(peers))].ID)
		}
	}
}

// Compare brings the replicated sets of this node and a member to the same state.
func (c *Catalog) Compare(peer ring.NodeID) {
	if err := c.sync.compare(c.ctx, peer); err != nil && c.ctx.Err() == nil {
		c.cfg.Log.Warn("cannot compare users and function libraries; will retry",
			"peer", c.cfg.NameOf(peer), "cause", err)
	}
}
