package remote

import (
	"crypto/tls"
	"time"

	"github.com/redis/go-redis/v9"
)

// replyTimeout is longer than any deadline that a node gives to an operation on the largest value.
const replyTimeout = 5 * time.Minute

// Options says how to reach a node.
type Options struct {
	Addr           string // host:port
	User, Password string
	TLS            *tls.Config // nil: plain TCP
}

// Redis returns the options of a client for one database. That client never repeats a command by itself, because a
// write whose reply was lost may have been applied.
func (o Options) Redis(db int) *redis.Options {
	return &redis.Options{
		Addr: o.Addr, Username: o.User, Password: o.Password, TLSConfig: o.TLS, DB: db, Protocol: 2, MaxRetries: -1,
		ReadTimeout: replyTimeout, WriteTimeout: replyTimeout, ContextTimeoutEnabled: true, DisableIdentity: true,
	}
}

// Client returns a client with the options of Redis.
func (o Options) Client(db int) *redis.Client { return NewClient(o.Redis(db)) }
