package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func goRedis(ctx context.Context, address, mode, p string) error {
	c := redis.NewUniversalClient(&redis.UniversalOptions{Addrs: []string{address}, IsClusterMode: mode == "cluster"})
	defer func() { _ = c.Close() }()
	var is checks
	ok, err := c.SetNX(ctx, p+"lock", "a", 100*time.Second).Result()
	is.same("SET NX", ok, true, err)
	ok, err = c.SetNX(ctx, p+"lock", "b", 100*time.Second).Result()
	is.same("SET NX again", ok, false, err)
	text, err := c.Get(ctx, p+"lock").Result()
	is.same("GET", text, "a", err)
	is.same("GET of nothing", c.Get(ctx, p+"nothing").Err(), error(redis.Nil), nil)
	ttl, err := c.TTL(ctx, p+"lock").Result()
	is.same("TTL", ttl > 90*time.Second, true, err)

	var count *redis.IntCmd
	_, err = c.Pipelined(ctx, func(q redis.Pipeliner) error {
		for i := range 100 {
			count = q.Incr(ctx, p+"n"+string(rune('0'+i%3)))
		}
		return nil
	})
	is.same("pipelined INCR", count.Val(), int64(34), err)
	is.same("MSET", nil, nil, c.MSet(ctx, p+"a", 1, p+"b", 2).Err())
	values, err := c.MGet(ctx, p+"a", p+"b", p+"nothing").Result()
	is.same("MGET", values, []any{"1", "2", nil}, err)

	is.same("HSET", nil, nil, c.HSet(ctx, p+"hash", "f", "v", "g", 2).Err())
	fields, err := c.HGetAll(ctx, p+"hash").Result()
	is.same("HGETALL", fields, map[string]string{"f": "v", "g": "2"}, err)
	is.same("RPUSH", nil, nil, c.RPush(ctx, p+"list", "x", "y", "z").Err())
	list, err := c.LRange(ctx, p+"list", 0, -1).Result()
	is.same("LRANGE", list, []string{"x", "y", "z"}, err)
	is.same("SADD", nil, nil, c.SAdd(ctx, p+"set", "x", "y").Err())
	list, err = c.SMembers(ctx, p+"set").Result()
	slices.Sort(list)
	is.same("SMEMBERS", list, []string{"x", "y"}, err)
	is.same("ZADD", nil, nil,
		c.ZAdd(ctx, p+"zset", redis.Z{Score: 1.5, Member: "x"}, redis.Z{Score: 2, Member: "y"}).Err())
	ranked, err := c.ZRangeWithScores(ctx, p+"zset", 0, -1).Result()
	is.same("ZRANGE", ranked, []redis.Z{{Score: 1.5, Member: "x"}, {Score: 2, Member: "y"}}, err)

	var after *redis.StringCmd
	_, err = c.TxPipelined(ctx, func(q redis.Pipeliner) error {
		q.Set(ctx, p+"t", 1, 0)
		q.Incr(ctx, p+"t")
		after = q.Get(ctx, p+"t")
		return nil
	})
	is.same("EXEC", after.Val(), "2", err)
	err = c.Watch(ctx, func(tx *redis.Tx) error {
		is.same("SET beside", nil, nil, c.Set(ctx, p+"t", "changed", 0).Err())
		_, err := tx.TxPipelined(ctx, func(q redis.Pipeliner) error { return q.Set(ctx, p+"t", "lost", 0).Err() })
		return err
	}, p+"t")
	is.same("EXEC after a change", err, redis.TxFailedErr, nil)

	answer, err := c.Eval(ctx, script, []string{p + "script"}, 5).Result()
	is.same("EVAL", answer, []any{p + "script", int64(5)}, err)
	answer, err = redis.NewScript(script).Run(ctx, c, []string{p + "script"}, 6).Result()
	is.same("EVALSHA", answer, []any{p + "script", int64(11)}, err)

	listener := c.Subscribe(ctx, p+"channel")
	defer func() { _ = listener.Close() }()
	_, err = listener.Receive(ctx)
	is.same("SUBSCRIBE", nil, nil, err)
	is.same("PUBLISH", nil, nil, c.Publish(ctx, p+"channel", "hello").Err())
	message, err := listener.ReceiveMessage(ctx)
	if err == nil {
		is.same("the message", message.Payload, "hello", nil)
	}
	is.same("the message", nil, nil, err)

	time.AfterFunc(50*time.Millisecond, func() { c.RPush(ctx, p+"queue", "job") })
	list, err = c.BLPop(ctx, 9*time.Second, p+"queue").Result()
	is.same("BLPOP", list, []string{p + "queue", "job"}, err)

	var found []string
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		var keys []string
		keys, cursor, err = c.Scan(ctx, cursor, p+"*", 100).Result()
		is.same("SCAN", nil, nil, err)
		found = append(found, keys...)
		if err != nil {
			break
		}
	}
	is.same("the keys found", len(found), 12, nil)
	err = c.LPush(ctx, p+"a", "x").Err()
	is.same("LPUSH to a string", err != nil && strings.HasPrefix(err.Error(), "WRONGTYPE"), true, nil)
	n, err := c.Del(ctx, found...).Result()
	is.same("DEL", n, int64(12), err)
	return errors.Join(is.err)
}
