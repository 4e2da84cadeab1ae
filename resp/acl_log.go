package resp

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// aclLog keeps what users were refused, the newest first.
type aclLog struct {
	mu   sync.Mutex
	list []refusal
}

// refusal is an entry of ACL LOG: one refusal, or several alike.
type refusal struct {
	reason, context, object, user string
	count                         int64
	at                            time.Time // of the last
	client                        string    // as CLIENT LIST shows it; "" for a script, which runs where its keys are
}

// What is alike is counted together, if it is among the last ones and not older than this, as in Redis.
const (
	refusalsAlike = 10
	refusalAge    = time.Minute
)

// denied notes that a user was refused something. c may be nil.
func (a *accessControl) logDenial(c *Conn, user, reason, context, object string) {
	r := refusal{
		reason: reason, context: context, object: strings.Clone(object), user: user, count: 1, at: a.now(),
	}
	if c != nil {
		r.client = strings.TrimSuffix(clientLine(c.Info(), r.at), "\n")
	}
	l, most := &a.log, int(a.settings.ACLLogMost.Load())
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, x := range l.list[:min(len(l.list), refusalsAlike)] {
		if x.reason == r.reason && x.context == r.context && x.object == r.object && x.user == r.user &&
			r.at.Sub(x.at).Abs() <= refusalAge {
			r.count += x.count
			l.list = slices.Delete(l.list, i, i+1)
			break
		}
	}
	l.list = slices.Insert(l.list, 0, r)
	l.list = l.list[:min(len(l.list), most)]
}

func (l *aclLog) last(n int) []refusal {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list[:min(len(l.list), max(n, 0))])
}

func (l *aclLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = nil
}
