package node

import (
	"context"

	"shoal/resp"
	"shoal/ring"
	"shoal/script"
)

// scriptQuestion is about scripts, which every member knows by itself. Exactly one field is set.
type scriptQuestion struct {
	SHA    string `json:",omitempty"` // whose text is wanted
	Text   []byte `json:",omitempty"` // to be known from now on
	Forget bool   `json:",omitempty"` // everything

	Libraries bool   `json:",omitempty"` // all libraries of functions are wanted
	News      []byte `json:",omitempty"` // of libraries

	Users    bool   `json:",omitempty"` // all users are wanted
	UserNews []byte `json:",omitempty"`
}

// catalog is what every member knows by itself, outside of all partitions: scripts, libraries of functions and users.
// It keeps the last two in the folder, and exchanges all three with the members that seem alive.
type catalog struct {
	n         *Node
	scripts   *resp.Scripts
	libraries *resp.Libraries
	users     *resp.Users
}

var _ resp.ScriptPeers = (*catalog)(nil)

func (c *catalog) answer(q scriptQuestion) (text []byte) {
	switch {
	case q.Libraries:
		return c.libraries.All()
	case q.Users:
		return c.users.All()
	case q.UserNews != nil:
		c.learnUsers(q.UserNews)
	case q.News != nil:
		c.learnLibraries(q.News)
	case q.Forget:
		c.scripts.Forget()
	case q.Text != nil:
		_, _ = c.scripts.Compile(q.Text) // whoever sent it has compiled it
	default:
		if p := c.scripts.Named([]byte(q.SHA)); p != nil {
			return p.Text
		}
	}
	return nil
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

func (c *catalog) LearnLibraries(news []byte) { c.ask(scriptQuestion{News: news}) }

func (c *catalog) LearnUsers(news []byte) { c.ask(scriptQuestion{UserNews: news}) }

func (c *catalog) Libraries() (all [][]byte) {
	for _, a := range c.ask(scriptQuestion{Libraries: true}) {
		if a.err == nil && a.Script != nil {
			all = append(all, a.Script)
		}
	}
	return all
}

// recoverLibraries finds the libraries of functions that the node had.
func (c *catalog) recoverLibraries() error {
	raw, err := c.n.store.Meta(metaLibraries)
	if err == nil && raw != nil {
		err = c.libraries.Merge(raw)
	}
	if err != nil {
		return c.n.opts.unusable("the libraries of functions are damaged: %w", err)
	}
	c.libraries.Save = func(all []byte) error { return c.n.store.SetMeta(metaLibraries, all) }
	return nil
}

func (c *catalog) learnLibraries(news []byte) {
	if err := c.libraries.Merge(news); err != nil {
		c.n.log.Warn("libraries of functions that another node has are not kept", "cause", err)
	}
}

// recoverUsers finds the users that the node had.
func (c *catalog) recoverUsers() error {
	raw, err := c.n.store.Meta(metaUsers)
	if err == nil {
		err = c.users.Keep(raw, func(all []byte) error { return c.n.store.SetMeta(metaUsers, all) })
	}
	if err != nil {
		return c.n.opts.unusable("the users are damaged: %w", err)
	}
	return nil
}

func (c *catalog) learnUsers(news []byte) {
	if err := c.n.server.LearnUsers(news); err != nil {
		c.n.log.Warn("users that another node has are not kept", "cause", err)
	}
}

// compare takes what a node has that is back, or that was cut off. It does the same.
func (c *catalog) compare(peer ring.NodeID) {
	m := c.n.directory.shown.Load()
	if m == nil {
		return
	}
	for _, x := range m.Members {
		if x.ID != peer {
			continue
		}
		ctx, cancel := context.WithTimeout(c.n.ctx, c.n.opts.Timeout)
		defer cancel()
		addrs := c.n.asker.addresses(ctx, x.Peer)
		for _, a := range c.n.asker.askAll(ctx, addrs, question{Script: &scriptQuestion{Libraries: true}}) {
			if a.err == nil && a.Script != nil {
				c.learnLibraries(a.Script)
			}
		}
		for _, a := range c.n.asker.askAll(ctx, addrs, question{Script: &scriptQuestion{Users: true}}) {
			if a.err == nil && a.Script != nil {
				c.learnUsers(a.Script)
			}
		}
	}
}

func (c *catalog) ask(q scriptQuestion) []heard {
	m := c.n.directory.shown.Load()
	if m == nil {
		return nil
	}
	var addrs []string
	for _, x := range m.Members {
		if x.ID != c.n.id.Node && (backend{c.n}).Live(x.ID) {
			addrs = append(addrs, x.Peer)
		}
	}
	ctx, cancel := context.WithTimeout(c.n.ctx, c.n.opts.Timeout)
	defer cancel()
	return c.n.asker.askAll(ctx, c.n.asker.allAddresses(ctx, addrs), question{Script: &q})
}
