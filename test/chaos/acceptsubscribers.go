package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	subscribers  = 1000
	messagesAMs  = 10
	messageTurns = 3
)

// manySubscribers publishes 10,000 messages a second to 1,000 subscribers on three nodes, each with a channel of its
// own. All must come, in order. Clients set and get keys, with and without the messages in turn, for --round each: one
// client, whose latency is that of an idle cluster, and fifty.
func manySubscribers(ctx context.Context, h *house) error {
	nodes, err := h.three(ctx)
	if err != nil {
		return err
	}
	conns := make([]*bare, subscribers+1+costClients)
	for i := range conns {
		if conns[i], err = dialBare(ctx, nodes[i%len(nodes)].Addr); err != nil {
			return err
		}
	}
	listeners, publisher, clients := conns[:subscribers], conns[subscribers], conns[subscribers+1:]
	for i, b := range listeners {
		b.add("SUBSCRIBE", sixDigits(i))
		if err := b.exchange("*3", "$9", "subscribe", "$6", sixDigits(i), ":1"); err != nil {
			return err
		}
	}
	each := max(1, int(h.round.Milliseconds())*messagesAMs/subscribers)
	for _, clients := range [][]*bare{clients[:1], clients} {
		var ratios []float64
		for range messageTurns {
			alone, err := setAndGet(clients, h.round)
			if err != nil {
				return err
			}
			from, done := time.Now(), make(chan error)
			go func() { done <- deliver(publisher, listeners, each) }()
			beside, err := setAndGet(clients, h.round)
			if err = errors.Join(err, <-done); err != nil {
				return err
			}
			took := time.Since(from)
			if took > h.round*11/10 {
				h.fault("the messages of %v took %v", h.round, took)
			}
			h.say("all %d messages came in order within %s; p99 of %d clients: %v alone, %v beside them",
				each*subscribers, ms(took), len(clients), alone.P99, beside.P99)
			ratios = append(ratios, float64(beside.P99)/float64(alone.P99))
		}
		h.measured(fmt.Sprintf("p99 of %d clients beside messages", len(clients)), median(ratios), 2,
			"times that without")
	}
	return nil
}

func sixDigits(n int) string { return strconv.Itoa(1_000_000 + n)[1:] }

// deliver publishes so many numbered messages for each listener, at a fixed rate, and waits until they have come.
func deliver(publisher *bare, listeners []*bare, each int) error {
	from, ticks := time.Now(), each*len(listeners)/messagesAMs
	results := make(chan error, len(listeners))
	for i, b := range listeners {
		go func() {
			err := b.SetReadDeadline(from.Add(time.Duration(ticks)*time.Millisecond + pingDeadline))
			for n := 0; n < each && err == nil; n++ {
				err = b.expect("*3", "$7", "message", "$6", sixDigits(i), "$6", sixDigits(n))
			}
			results <- err
		}()
	}
	for sent := 0; sent < ticks*messagesAMs; {
		time.Sleep(time.Until(from.Add(time.Duration(sent) * time.Millisecond / messagesAMs)))
		due := min(ticks, int(time.Since(from).Milliseconds())+1) * messagesAMs
		replies := slices.Repeat([]string{":1"}, due-sent)
		for ; sent < due; sent++ {
			publisher.add("PUBLISH", sixDigits(sent%len(listeners)), sixDigits(sent/len(listeners)))
		}
		if err := publisher.exchange(replies...); err != nil {
			return fmt.Errorf("PUBLISH: %w", err)
		}
	}
	for range listeners {
		if err := <-results; err != nil {
			return fmt.Errorf("a subscriber: %w", err)
		}
	}
	return nil
}

// setAndGet lets each client set keys and read them back, one command at a time.
func setAndGet(clients []*bare, span time.Duration) (latency, error) {
	end, took, errs := time.Now().Add(span), make([][]time.Duration, len(clients)), make([]error, len(clients))
	var all sync.WaitGroup
	for i, b := range clients {
		all.Go(func() {
			for n := 0; errs[i] == nil && time.Now().Before(end); n++ {
				key, value, from := sixDigits(i*1000+n/2%1000), sixDigits(n/2), time.Now()
				if n%2 == 0 {
					b.add("SET", key, value)
					errs[i] = b.exchange("+OK")
				} else {
					b.add("GET", key)
					errs[i] = b.exchange("$6", value)
				}
				took[i] = append(took[i], time.Since(from))
			}
		})
	}
	all.Wait()
	return summary(slices.Concat(took...)), errors.Join(errs...)
}
