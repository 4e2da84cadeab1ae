package tcp

import "errors"

// Why a connection was refused or ended. Errors of this package wrap one of these, or are what the network said.
var (
	ErrClosed      = errors.New("transport closed")
	ErrVersion     = errors.New("no protocol version in common")
	ErrCluster     = errors.New("other cluster, or none yet")
	ErrSecret      = errors.New("other cluster secret")
	ErrUnknownPeer = errors.New("not a member of this node's map")
	ErrSelf        = errors.New("this node itself answers at this address")
	ErrIdentity    = errors.New("another node answers at this address")
	ErrTwin        = errors.New("both ends began their lives as the same incarnation: one must be started again")
	ErrDirection   = errors.New("the other end is the one that dials")
	ErrStale       = errors.New("another process with this node's identity is still connected")
	ErrNoAddress   = errors.New("the name of the peer is not known to be any address")
	ErrBusy        = errors.New("too many connections at once")
	ErrTLS         = errors.New("no TLS with the other end")
	ErrPlain       = errors.New("the other end speaks no TLS, and --tls-cluster is yes here")
	ErrNotLoopback = errors.New("not a loopback address, and there is no cluster secret")
	ErrProtocol    = errors.New("protocol violation")
	ErrRefused     = errors.New("request refused")
	ErrFrameSize   = errors.New("frame larger than the limit")
	ErrNoRoom      = errors.New("too many large frames wait for the peer")
	ErrQueueFull   = errors.New("peer does not take what is queued for it")
	ErrSilent      = errors.New("nothing heard from peer")
	ErrReplaced    = errors.New("replaced by a newer connection")
	ErrRemoved     = errors.New("no longer a peer")
)
