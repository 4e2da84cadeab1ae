//go:build unix

package drivers

import (
	"context"
	"encoding/json"
)

// The client libraries as relays.
var (
	IORedisRelay = IORedis.withDriver("ioredis_relay.js")
	RedisPyRelay = RedisPy.withDriver("redis_py_relay.py")
	RedisRbRelay = RedisRb.withDriver("redis_rb_relay.rb")
)

func (l Library) withDriver(file string) *Library {
	l.file = file
	return &l
}

// Method is a function that every client library has.
type Method string

// The methods of a relay, with the arguments that follow the key.
const (
	SetEx  Method = "setex"  // value, seconds
	SetNX  Method = "setnx"  // value, milliseconds; the reply is 1 or 0
	Get    Method = "get"    // none
	HSet   Method = "hset"   // field, value
	HGet   Method = "hget"   // field
	Expire Method = "expire" // seconds
	Del    Method = "del"    // none
	Script Method = "script" // a name in Config.Scripts, and the script's arguments
)

// Request is a line of a relay's input.
type Request struct {
	Node   int      `json:"node"` // an index of Config.URLs
	Method Method   `json:"method"`
	Key    string   `json:"key"`
	Args   []string `json:"args,omitempty"`
}

// Relay is a client library in another process, which makes one call at a time.
type Relay struct {
	process *Process
	results chan Call
}

// StartRelay starts one of the relays, as Start does.
func StartRelay(ctx context.Context, dir string, library *Library, config Config) (*Relay, error) {
	results := make(chan Call, 1)
	process, err := Start(ctx, dir, library, config, func(c Call) { results <- c })
	if err != nil {
		return nil, err
	}
	return &Relay{process, results}, nil
}

// Do makes a call, and returns its Reply, Error and Broken. It fails only if the driver has ended.
func (r *Relay) Do(request Request) (Call, error) {
	if json.NewEncoder(r.process.stdin).Encode(request) != nil {
		return Call{}, r.process.Wait()
	}
	select {
	case result := <-r.results:
		return result, nil
	case <-r.process.Exited():
		return Call{}, r.process.Wait()
	}
}

// Close ends the driver and waits for it.
func (r *Relay) Close() { r.process.Kill() }
