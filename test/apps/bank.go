//go:build unix

package apps

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	accounts       = 5
	openingBalance = 1000
	largestAmount  = 50
)

// transferFunc moves an amount between two accounts. Accounts may be overdrawn.
type transferFunc func(ctx context.Context, c *redis.Client, from, to string, amount int) error

// bank transfers money between accounts in one slot, and audits their total.
type bank struct {
	*env
	accounts []string
	transfer transferFunc
	stop     func()
}

func newBank(e *env, tag string, transfer transferFunc) *bank {
	b := &bank{env: e, transfer: transfer}
	for i := range accounts {
		b.accounts = append(b.accounts, tag+strconv.Itoa(i))
	}
	return b
}

func (b *bank) start(ctx context.Context) error {
	for _, account := range b.accounts {
		if err := b.clients[0].Set(ctx, account, openingBalance, 0).Err(); err != nil {
			return err
		}
	}
	stopTransfers := b.spawn(ctx, func(node, _ int) time.Duration {
		c, pick := call{op: opTransfer, node: node, from: time.Now()}, rand.Perm(accounts)
		c.err = b.transfer(ctx, b.clients[node], b.accounts[pick[0]], b.accounts[pick[1]], 1+rand.N(largestAmount))
		if !errors.Is(c.err, redis.TxFailedErr) { // a conflict under WATCH is a normal reply
			b.record(c)
		}
		return jitter(b.pause())
	})
	stopAudits := b.spawn(ctx, func(node, _ int) time.Duration {
		_ = b.audit(ctx, node) // it is recorded
		return jitter(b.pause())
	})
	b.stop = func() {
		stopTransfers()
		stopAudits()
	}
	return nil
}

// audit reads all accounts in one transaction.
func (b *bank) audit(ctx context.Context, node int) error {
	c := call{op: opAudit, node: node, from: time.Now()}
	var replies []*redis.StringCmd
	_, c.err = b.clients[node].TxPipelined(ctx, func(p redis.Pipeliner) error {
		for _, account := range b.accounts {
			replies = append(replies, p.Get(ctx, account))
		}
		return nil
	})
	if errors.Is(c.err, redis.Nil) {
		c.err = nil
	}
	for _, reply := range replies {
		balance, _ := reply.Int() // a missing account has no money
		c.balances = append(c.balances, balance)
	}
	b.record(c)
	return c.err
}

func (b *bank) finish(ctx context.Context) (verdict, error) {
	b.stop()
	err := b.audit(ctx, 0)
	return judgeTransfers(b.sorted(), accounts*openingBalance), err
}

// transferScript overwrites the balances, because increments would add up even under two coordinators.
var transferScript = redis.NewScript(`redis.call('set', KEYS[1], redis.call('get', KEYS[1]) - ARGV[1])
	return redis.call('set', KEYS[2], redis.call('get', KEYS[2]) + ARGV[1])`)

func transferByScript(ctx context.Context, c *redis.Client, from, to string, amount int) error {
	return transferScript.Run(ctx, c, []string{from, to}, amount).Err()
}

// computedTransferScript declares no keys.
var computedTransferScript = redis.NewScript(`local from, to = ARGV[1] .. ARGV[2], ARGV[1] .. ARGV[3]
	redis.call('set', from, redis.call('get', from) - ARGV[4])
	return redis.call('set', to, redis.call('get', to) + ARGV[4])`)

// transferByComputedKeys relies on the names of the accounts, which differ only in their last character.
func transferByComputedKeys(ctx context.Context, c *redis.Client, from, to string, amount int) error {
	last := len(from) - 1
	return computedTransferScript.Run(ctx, c, nil, from[:last], from[last:], to[last:], amount).Err()
}

func transferByWatch(ctx context.Context, c *redis.Client, from, to string, amount int) error {
	return c.Watch(ctx, func(tx *redis.Tx) error {
		source, err := tx.Get(ctx, from).Int()
		if err != nil {
			return err
		}
		destination, err := tx.Get(ctx, to).Int()
		if err != nil {
			return err
		}
		_, err = tx.TxPipelined(ctx, func(p redis.Pipeliner) error {
			p.Set(ctx, from, source-amount, 0)
			p.Set(ctx, to, destination+amount, 0)
			return nil
		})
		return err
	}, from, to)
}
