//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
)

type verb uint8

const (
	get verb = iota
	set
	mget
	mset
	wait
	element // of a collection, read or written
	incr
	limiter // limiterScript
)

func (v verb) String() string {
	return [...]string{"GET", "SET", "MGET", "MSET", "WAIT", "element", "INCR", "EVALSHA"}[v]
}

// requests writes commands. What they have in common is made once.
type requests struct {
	values *values
	rng    *rand.Rand
	multi  int // keys of one MGET or MSET
	data   dataset
	loaded bool // the data are there already
	parts  struct{ get, set, mget, mset, incr, limiter, value, key string }
}

// waitOne waits until one replica has acknowledged what this connection wrote, at most 100 ms: what a client of Redis
// Cluster must do for a write to be on two machines when it is acknowledged.
const waitOne = "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$3\r\n100\r\n"

func newRequests(v *values, multi int, d dataset, rng *rand.Rand) *requests {
	r := &requests{values: v, rng: rng, multi: multi, data: d}
	r.parts.key = fmt.Sprintf("$%d\r\n", keySize)
	r.parts.value = fmt.Sprintf("\r\n$%d\r\n", v.size)
	r.parts.get = "*2\r\n$3\r\nGET\r\n" + r.parts.key
	r.parts.set = "*3\r\n$3\r\nSET\r\n" + r.parts.key
	r.parts.mget = fmt.Sprintf("*%d\r\n$4\r\nMGET\r\n", multi+1)
	r.parts.mset = fmt.Sprintf("*%d\r\n$4\r\nMSET\r\n", 2*multi+1)
	// Counters have keys of their own, which start with one more letter.
	r.parts.incr = fmt.Sprintf("*2\r\n$4\r\nINCR\r\n$%d\r\nn", keySize+1)
	r.parts.limiter = fmt.Sprintf("*4\r\n$7\r\nEVALSHA\r\n$40\r\n%s\r\n$1\r\n1\r\n$%d\r\nl",
		limiterScript.Hash(), keySize+1)
	return r
}

// append adds one command. keys has one key, or multi of them for mget and mset, or none for wait.
func (r *requests) append(b []byte, v verb, keys []uint32) []byte {
	if r.data.Type != "" {
		return r.appendElement(b, v, keys[0])
	}
	switch v {
	case get:
		b = append(b, r.parts.get...)
		b = appendKey(b, keys[0])
	case set:
		b = append(b, r.parts.set...)
		b = appendKey(b, keys[0])
		b = append(b, r.parts.value...)
		b = r.values.append(b, keys[0], r.rng.Uint64())
	case incr:
		b = appendKey(append(b, r.parts.incr...), keys[0])
	case limiter:
		b = appendKey(append(b, r.parts.limiter...), keys[0])
	case wait:
		return append(b, waitOne...)
	case mget:
		b = append(b, r.parts.mget...)
		for i, key := range keys {
			if i > 0 {
				b = append(b, '\r', '\n')
			}
			b = append(b, r.parts.key...)
			b = appendKey(b, key)
		}
	case mset:
		b = append(b, r.parts.mset...)
		for i, key := range keys {
			if i > 0 {
				b = append(b, '\r', '\n')
			}
			b = append(b, r.parts.key...)
			b = appendKey(b, key)
			b = append(b, r.parts.value...)
			b = r.values.append(b, key, r.rng.Uint64())
		}
	}
	return append(b, '\r', '\n')
}
