package resp

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// aclLog holds the entries of ACL LOG, newest first.
type aclLog struct {
	mu   sync.Mutex
	list []denial
	made int // entries, since the start
}

// denial is an entry of ACL LOG: one denied command or login, or several identical ones.
type denial struct {
	reason, context, object, user string
	count                         int64
	id                            int
	created, at                   time.Time // of the first and the last
	client                        string    // as CLIENT LIST shows it; "" for a script, which runs where its keys are
}

// Denials counts what the ACL rules have denied.
type Denials struct{ Auth, Command, Key, Channel atomic.Int64 }

func (d *Denials) count(reason string) {
	switch reason {
	case "auth":
		d.Auth.Add(1)
	case "command":
		d.Command.Add(1)
	case "key":
		d.Key.Add(1)
	case "channel":
		d.Channel.Add(1)
	}
}

// As in Redis, a denial is merged with an identical one among the last few, if that is recent.
const (
	denialsSearched = 10
	denialMergeAge  = time.Minute
)

// logDenial adds a denial to ACL LOG. c is nil for a script. cmd is the command to show for the client, if that is not
// the last one that it has run.
func (x *accessControl) logDenial(c *Conn, cmd *Command, user, reason, context, object string) {
	r := denial{
		reason: reason, context: context, object: strings.Clone(object), user: user, count: 1, at: x.now(),
	}
	x.denied.count(reason)
	if c != nil {
		info := c.Info()
		if cmd != nil {
			info.LastCommandName = cmd.FullName()
		}
		r.client = strings.TrimSuffix(clientLine(info, r.at), "\n")
	}
	l, limit := &x.log, int(x.settings.ACLLogMaxLen.Load())
	l.mu.Lock()
	defer l.mu.Unlock()
	r.id, r.created = l.made, r.at
	for i, x := range l.list[:min(len(l.list), denialsSearched)] {
		if x.reason == r.reason && x.context == r.context && x.object == r.object && x.user == r.user &&
			r.at.Sub(x.at).Abs() <= denialMergeAge {
			r.count, r.id, r.created = r.count+x.count, x.id, x.created
			l.list = slices.Delete(l.list, i, i+1)
			break
		}
	}
	l.made = max(l.made, r.id+1)
	l.list = slices.Insert(l.list, 0, r)
	l.list = l.list[:min(len(l.list), limit)]
}

func (l *aclLog) last(n int) []denial {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list[:min(len(l.list), max(n, 0))])
}

func (l *aclLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = nil
}
