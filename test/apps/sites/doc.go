//go:build unix

// Package sites runs applications in both sites of a cluster while something else cuts the link between the sites and
// kills single nodes, and judges what their clients saw.
//
// Each of go-redis, ioredis, redis-py and redis-rb has two clients in each site, which use the nodes of their own site
// in turn. One serves sessions behind a rate limiter, and the other takes locks. BullMQ has a producer and a worker at
// every node.
//
//	sessions  SET EX, GET, HSET, HGET, EXPIRE and DEL, without a rule. Each read returns the client's last write.
//	          Afterwards, both sites have the sessions that were kept, and neither has those that were deleted.
//	limiter   a script with INCR and EXPIRE, under a local rule, on keys that both sites use. Afterwards, both sites
//	          have counted every acknowledged request.
//	locks     SET NX PX, and scripts that extend and release, without a rule. No lock has two holders, and none is
//	          gone before its lease has ended.
//	bullmq    under a home rule. Every acknowledged job runs.
//
// A call of the first two may fail only because of a kill, in one of these ways:
//
//   - It went to the killed node before that was ready again, or on a connection from before the kill.
//   - It was in flight in the site of the killed node at the moment of the kill, and the reply is -UNCERTAIN.
//
// A run also fails if it proves too little: each client of the first two must succeed in every cut, and each client of
// the others at some time.
package sites
