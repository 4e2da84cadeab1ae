package follow

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// A server that the user has named itself may be a master that Sentinel has just replaced. Each Sentinel publishes a
// hello on the servers that it monitors, which names the master. Any client can publish one, so the importer never
// takes its password to such an address. If it does not know the address, it waits for Sentinel to demote the server.

const (
	helloChannel = "__sentinel__:hello"
	helloWithin  = 5 * time.Second  // a Sentinel publishes every two seconds
	demoteWithin = 25 * time.Second // it waits for eight, and looks every ten
	helloPoll    = 50 * time.Millisecond
)

// hellos is a subscription to the hellos on the source's primary. nil stands for a source without Sentinels.
type hellos struct {
	primary      string
	subscription *redis.PubSub

	name, master, epoch string // of the master in the first hello
}

// listenForHellos returns nil if the user has named a Sentinel or a Redis Cluster, if no Sentinel monitors the
// primary, or if the source does not tell.
func (s *source) listenForHellos(ctx context.Context) *hellos {
	followed := s.list()[0]
	if followed.Slots != nil || s.hasSentinel() {
		return nil
	}
	primary, _, err := s.primary(ctx, followed.Addr)
	if err != nil {
		return nil
	}
	client := s.client(primary)
	if client.PubSubNumSub(ctx, helloChannel).Val()[helloChannel] == 0 {
		return nil
	}
	h := &hellos{primary: primary, subscription: client.Subscribe(ctx, helloChannel)}
	for began := time.Now(); time.Since(began) < helloWithin; {
		err := h.confirm(ctx)
		if h.master != "" {
			return h
		}
		if err != nil || !sleep.For(ctx, helloPoll) {
			break
		}
	}
	h.close()
	return nil
}

func (h *hellos) close() {
	if h != nil {
		_ = h.subscription.Close() // no reply is awaited
	}
}

// awaitDemotion returns nil if the primary is the master that the Sentinels name, or if they leave it a master.
func (h *hellos) awaitDemotion(ctx context.Context, s *source, d *display) error {
	if h == nil || isAddressOf(ctx, h.master, h.primary) {
		return nil
	}
	d.say("Sentinel calls %q the master. Waiting up to %v for it to demote %s.", h.master, demoteWithin, h.primary)
	for began := time.Now(); time.Since(began) < demoteWithin; {
		server, err := s.info(ctx, h.primary, "replication")
		if err != nil || server["role"] != "master" || h.confirm(ctx) != nil {
			return fmt.Errorf("the master has moved from %s to %q: repeat --finish", h.primary, h.master)
		}
		if !sleep.For(ctx, helloPoll) {
			return ctx.Err()
		}
	}
	d.say("Warning: %s is still a master, so %q is taken for another address of it. If they are two servers, do not "+
		"switch the clients, and import from the second instead.", h.primary, h.master)
	return nil
}

// confirm reads the hellos that have arrived, and fails if they show a failover.
func (h *hellos) confirm(ctx context.Context) error {
	if h == nil {
		return nil
	}
	const unconfirmed = "the master cannot be confirmed (%w): repeat --finish"
	if err := h.subscription.Ping(ctx); err != nil {
		return fmt.Errorf(unconfirmed, err)
	}
	for {
		received, err := h.subscription.ReceiveTimeout(ctx, askTimeout)
		if err != nil {
			return fmt.Errorf(unconfirmed, err)
		}
		switch m := received.(type) {
		case *redis.Pong:
			return nil
		case *redis.Message:
			if err := h.note(m.Payload); err != nil {
				return err
			}
		}
	}
}

// note takes a hello, whose eight fields are the Sentinel's host, port, ID and epoch, and then the master's name, host,
// port and epoch. Sentinels may know one server by different addresses, but only a failover changes its epoch.
func (h *hellos) note(hello string) error {
	fields := strings.Split(hello, ",")
	if len(fields) != 8 {
		return nil
	}
	name, master, epoch := fields[4], net.JoinHostPort(fields[5], fields[6]), fields[7]
	if h.master == "" {
		h.name, h.master, h.epoch = name, master, epoch
	}
	if name == h.name && master != h.master && epoch != h.epoch {
		return fmt.Errorf("the Sentinels have named both %q and %q as the master: repeat --finish after the failover",
			h.master, master)
	}
	return nil
}

// isAddressOf reports whether an address is that of a server, whose host may be a name.
func isAddressOf(ctx context.Context, addr, server string) bool {
	host, port, _ := net.SplitHostPort(server)
	ips, _ := net.DefaultResolver.LookupHost(ctx, host) // a failure leaves only the name
	return slices.ContainsFunc(append(ips, host), func(ip string) bool { return net.JoinHostPort(ip, port) == addr })
}
