package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/gomodule/redigo/redis"
)

// work is what clients have done to the cluster.
type work struct {
	rounds                               int
	lasting, sessions, ended             int // keys that were written: some last, some expire later, some have expired
	elsewhere                            int // keys in other databases than 0
	hits, misses, sets, gets, wrongTypes int
}

// expiry is how long keys last that are to expire within a round.
const expiry = 100 * time.Millisecond

// more does a round, with every node as the entry of a part of it.
func (w *work) more(c *cluster) error {
	w.rounds++
	for i, n := range c.nodes {
		conn, err := redis.Dial("tcp", n.Addr)
		if err != nil {
			return err
		}
		name := func(kind string, k int) string { return fmt.Sprintf("%s:%d:%d:%d", kind, w.rounds, i, k) }
		var failed error
		do := func(args ...any) {
			if _, err := conn.Do(args[0].(string), args[1:]...); err != nil {
				failed = errors.Join(failed, fmt.Errorf("%v: %w", args, err))
			}
		}
		for k := range 20 {
			do("SET", name("lasting", k), "some value")
			do("SET", name("session", k), "some value", "EX", 1000)
			do("GET", name("lasting", k))
			do("GET", name("lasting", k))
			do("GET", name("nosuch", k))
		}
		for k := range 5 {
			do("SET", name("short", k), "some value", "PX", expiry.Milliseconds())
		}
		do("EVAL", "return redis.call('GET', KEYS[1])", 1, name("lasting", 0))
		do("HSET", "hash:"+name("", 0), "field", "value")
		if _, err := conn.Do("LPUSH", name("lasting", 0), "x"); err == nil {
			failed = errors.Join(failed, errors.New("LPUSH to a string is no error"))
		}
		w.lasting, w.sessions, w.ended = w.lasting+21, w.sessions+20, w.ended+5
		w.hits, w.misses, w.sets, w.gets, w.wrongTypes = w.hits+40, w.misses+20, w.sets+45, w.gets+60, w.wrongTypes+1
		do("STRONG", "ON", 1) // it is already, but the exporter's panels divide by each command's recent calls
		do("SELECT", i+1)     // a database that one node coordinates
		for k := range 7 {
			do("SET", name("elsewhere", k), "some value")
		}
		w.elsewhere, w.sets = w.elsewhere+7, w.sets+7
		conn.Close()
		if failed != nil {
			return failed
		}
	}
	time.Sleep(2 * expiry)
	return nil
}
