package tcp

import "errors"

// The reasons why a connection is refused or ends. This package's errors wrap one of them, or come from the network.
var (
	ErrClosed          = errors.New("transport closed")
	ErrVersion         = errors.New("no protocol version in common")
	ErrLevel           = errors.New("the peer's feature level is too low")
	ErrCluster         = errors.New("the nodes belong to different clusters, or one has not joined yet")
	ErrSecret          = errors.New("the cluster secrets differ")
	ErrUnknownPeer     = errors.New("the connecting node is not in the ring map")
	ErrSelf            = errors.New("this node itself answers at this address")
	ErrIdentity        = errors.New("another node answers at this address")
	ErrSameIncarnation = errors.New("both nodes have the same incarnation ID: restart one of them")
	ErrDirection       = errors.New("wrong direction: the accepting node opens this connection itself")
	ErrStale           = errors.New("another process with this node's identity is still connected")
	ErrNoAddress       = errors.New("the peer's host name has not been resolved")
	ErrBusy            = errors.New("too many connections at once")
	ErrTLS             = errors.New("TLS handshake with the peer failed")
	ErrPlain           = errors.New("the peer does not use TLS, but this node has --tls-cluster yes")
	ErrNotLoopback     = errors.New("not a loopback address, and there is no cluster secret")
	ErrProtocol        = errors.New("protocol violation")
	ErrRefused         = errors.New("request refused")
	ErrFrameSize       = errors.New("frame larger than the limit")
	ErrNoRoom          = errors.New("too many large messages are queued for the peer")
	ErrQueueFull       = errors.New("send queue full: the peer is not reading")
	ErrSilent          = errors.New("timed out waiting for the peer")
	ErrReplaced        = errors.New("replaced by a newer connection")
	ErrRemoved         = errors.New("no longer a peer")
)
