package node

import (
	"context"
	"log/slog"
	"time"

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

func (n *Node) answerScript(q scriptQuestion) (text []byte) {
	switch {
	case q.Libraries:
		return n.libraries.All()
	case q.Users:
		return n.users.All()
	case q.UserNews != nil:
		n.learnUsers(q.UserNews)
	case q.News != nil:
		n.learnLibraries(q.News)
	case q.Forget:
		n.scripts.Forget()
	case q.Text != nil:
		_, _ = n.scripts.Compile(q.Text) // whoever sent it has compiled it
	default:
		if p := n.scripts.Named([]byte(q.SHA)); p != nil {
			return p.Text
		}
	}
	return nil
}

// scriptPeers are the other members that seem alive.
type scriptPeers struct{ n *Node }

var _ resp.ScriptPeers = scriptPeers{}

func (s scriptPeers) Script(sha string) []byte {
	for _, a := range s.ask(scriptQuestion{SHA: sha}) {
		if a.err == nil && a.Script != nil && script.SHA(a.Script) == sha {
			return a.Script
		}
	}
	return nil
}

func (s scriptPeers) LearnScript(text []byte) { s.ask(scriptQuestion{Text: text}) }
func (s scriptPeers) ForgetScripts()          { s.ask(scriptQuestion{Forget: true}) }

func (s scriptPeers) LearnLibraries(news []byte) { s.ask(scriptQuestion{News: news}) }

func (s scriptPeers) LearnUsers(news []byte) { s.ask(scriptQuestion{UserNews: news}) }

func (s scriptPeers) Libraries() (all [][]byte) {
	for _, a := range s.ask(scriptQuestion{Libraries: true}) {
		if a.err == nil && a.Script != nil {
			all = append(all, a.Script)
		}
	}
	return all
}

// recoverLibraries finds the libraries of functions that the node had.
func (n *Node) recoverLibraries() error {
	raw, err := n.store.Meta(metaLibraries)
	if err == nil && raw != nil {
		err = n.libraries.Merge(raw)
	}
	if err != nil {
		return n.unusable("the libraries of functions are damaged: %w", err)
	}
	n.libraries.Save = func(all []byte) error { return n.store.SetMeta(metaLibraries, all) }
	return nil
}

func (n *Node) learnLibraries(news []byte) {
	if err := n.libraries.Merge(news); err != nil {
		n.log.Warn("libraries of functions that another node has are not kept", "cause", err)
	}
}

// recoverUsers finds the users that the node had.
func (n *Node) recoverUsers() error {
	raw, err := n.store.Meta(metaUsers)
	if err == nil {
		err = n.users.Keep(raw, func(all []byte) error { return n.store.SetMeta(metaUsers, all) })
	}
	if err != nil {
		return n.unusable("the users are damaged: %w", err)
	}
	return nil
}

func (n *Node) learnUsers(news []byte) {
	if err := n.server.LearnUsers(news); err != nil {
		n.log.Warn("users that another node has are not kept", "cause", err)
	}
}

// compareLibraries takes what a node has that is back, or that was cut off. It does the same.
func (n *Node) compareLibraries(peer ring.NodeID) {
	m := n.shown.Load()
	if m == nil {
		return
	}
	for _, x := range m.Members {
		if x.ID != peer {
			continue
		}
		ctx, cancel := context.WithTimeout(n.ctx, n.opts.Timeout)
		defer cancel()
		addrs := n.addresses(ctx, x.Peer)
		for _, a := range n.askAll(ctx, addrs, question{Script: &scriptQuestion{Libraries: true}}) {
			if a.err == nil && a.Script != nil {
				n.learnLibraries(a.Script)
			}
		}
		for _, a := range n.askAll(ctx, addrs, question{Script: &scriptQuestion{Users: true}}) {
			if a.err == nil && a.Script != nil {
				n.learnUsers(a.Script)
			}
		}
	}
}

func (s scriptPeers) ask(q scriptQuestion) []heard {
	m := s.n.shown.Load()
	if m == nil {
		return nil
	}
	var addrs []string
	for _, x := range m.Members {
		if x.ID != s.n.id.Node && backend(s).Live(x.ID) {
			addrs = append(addrs, x.Peer)
		}
	}
	ctx, cancel := context.WithTimeout(s.n.ctx, s.n.opts.Timeout)
	defer cancel()
	return s.n.askAll(ctx, s.n.allAddresses(ctx, addrs), question{Script: &q})
}

// What a coordinator lets a script take, while everybody on the node waits. A script takes some 10 ms for its steps.
// The time is for costly commands, and the bytes take about as long to fill. None is lower, because a script that is
// run elsewhere costs far more, and may have to run again and again where others write to its keys.
const (
	scriptSteps = 500_000
	scriptTime  = 20 * time.Millisecond
	scriptBytes = 8 << 20
)

// scriptLevels are those of redis.log.
var scriptLevels = []slog.Level{
	script.LogDebug: slog.LevelDebug, script.LogVerbose: slog.LevelDebug, script.LogNotice: slog.LevelInfo,
	script.LogWarning: slog.LevelWarn,
}

// evaluator runs the scripts of the node's coordinator.
func (n *Node) evaluator() *script.Evaluator {
	return &script.Evaluator{
		Compile: n.scripts.Compile,
		Limits:  script.Limits{Steps: scriptSteps, Bytes: scriptBytes},
		Hurried: true,
		Stop: func() func() error {
			watch := resp.NewStopwatch(time.Now())
			return func() error {
				if watch.Ran(time.Now()) > scriptTime {
					return script.ErrTooLong
				}
				return nil
			}
		},
		Log: func(level int, text string) { n.log.Log(n.ctx, scriptLevels[level], text) },
		Forbids: func(user string, command [][]byte, asks bool) string {
			return n.server.ForbidsScript(user, command, asks)
		},
		Full: func(slot ring.Slot) bool { return n.settings.MemoryShort.Load() && n.full(slot) },
	}
}
