package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/rueidis"
)

func rueidisClient(ctx context.Context, address, mode, p string) error {
	options := rueidis.ClientOption{InitAddress: []string{address}, ForceSingleClient: mode == "plain"}
	if mode == "standalone" { // it must detect the mode by itself
		options.SelectDB = 2
	}
	c, err := rueidis.NewClient(options)
	if err != nil {
		return err
	}
	defer c.Close()
	var is checks
	do := func(cmd rueidis.Completed) rueidis.RedisResult { return c.Do(ctx, cmd) }
	is.same("SET NX", nil, nil, do(c.B().Set().Key(p+"lock").Value("a").Nx().ExSeconds(100).Build()).Error())
	err = do(c.B().Set().Key(p + "lock").Value("b").Nx().ExSeconds(100).Build()).Error()
	is.same("SET NX again", rueidis.IsRedisNil(err), true, nil)
	text, err := do(c.B().Get().Key(p + "lock").Build()).ToString()
	is.same("GET", text, "a", err)
	is.same("GET of nothing", rueidis.IsRedisNil(do(c.B().Get().Key(p+"nothing").Build()).Error()), true, nil)
	ttl, err := do(c.B().Ttl().Key(p + "lock").Build()).AsInt64()
	is.same("TTL", ttl > 90, true, err)

	var pipeline rueidis.Commands
	for i := range 100 {
		pipeline = append(pipeline, c.B().Incr().Key(p+"n"+string(rune('0'+i%3))).Build())
	}
	count, err := c.DoMulti(ctx, pipeline...)[99].AsInt64()
	is.same("pipelined INCR", count, int64(34), err)
	is.same("MSET", nil, nil, do(c.B().Mset().KeyValue().KeyValue(p+"a", "1").KeyValue(p+"b", "2").Build()).Error())
	values, err := rueidis.MGet(c, ctx, []string{p + "a", p + "b"})
	a, b := values[p+"a"], values[p+"b"]
	is.same("MGET", a.String() != "" && b.String() != "" && len(values) == 2, true, err)

	is.same("HSET", nil, nil,
		do(c.B().Hset().Key(p+"hash").FieldValue().FieldValue("f", "v").FieldValue("g", "2").Build()).Error())
	fields, err := do(c.B().Hgetall().Key(p + "hash").Build()).AsStrMap()
	is.same("HGETALL", fields, map[string]string{"f": "v", "g": "2"}, err)
	is.same("RPUSH", nil, nil, do(c.B().Rpush().Key(p+"list").Element("x", "y", "z").Build()).Error())
	list, err := do(c.B().Lrange().Key(p + "list").Start(0).Stop(-1).Build()).AsStrSlice()
	is.same("LRANGE", list, []string{"x", "y", "z"}, err)
	is.same("SADD", nil, nil, do(c.B().Sadd().Key(p+"set").Member("x", "y").Build()).Error())
	list, err = do(c.B().Smembers().Key(p + "set").Build()).AsStrSlice()
	slices.Sort(list)
	is.same("SMEMBERS", list, []string{"x", "y"}, err)
	is.same("ZADD", nil, nil,
		do(c.B().Zadd().Key(p+"zset").ScoreMember().ScoreMember(1.5, "x").ScoreMember(2, "y").Build()).Error())
	ranked, err := do(c.B().Zrange().Key(p + "zset").Min("0").Max("-1").Withscores().Build()).AsZScores()
	is.same("ZRANGE", ranked, []rueidis.ZScore{{Member: "x", Score: 1.5}, {Member: "y", Score: 2}}, err)

	err = c.Dedicated(func(d rueidis.DedicatedClient) error {
		answers := d.DoMulti(ctx, d.B().Multi().Build(), d.B().Set().Key(p+"t").Value("1").Build(),
			d.B().Incr().Key(p+"t").Build(), d.B().Exec().Build())
		done, err := answers[3].ToArray()
		is.same("EXEC", len(done), 2, err)
		is.same("WATCH", nil, nil, d.Do(ctx, d.B().Watch().Key(p+"t").Build()).Error())
		is.same("SET beside", nil, nil, do(c.B().Set().Key(p+"t").Value("changed").Build()).Error())
		answers = d.DoMulti(ctx, d.B().Multi().Build(), d.B().Set().Key(p+"t").Value("lost").Build(),
			d.B().Exec().Build())
		is.same("EXEC after a change", rueidis.IsRedisNil(answers[2].Error()), true, nil)
		return nil
	})
	is.same("a connection of one's own", nil, nil, err)

	answer, err := do(c.B().Eval().Script(script).Numkeys(1).Key(p + "script").Arg("5").Build()).ToArray()
	is.same("EVAL", len(answer), 2, err)
	answer, err = rueidis.NewLuaScript(script).Exec(ctx, c, []string{p + "script"}, []string{"6"}).ToArray()
	is.same("EVALSHA", len(answer), 2, err)

	// Client-side caching: what is read once is kept, until somebody writes.
	for _, want := range []string{"11", "12"} {
		is.same("the script's key by now", true, true, do(c.B().Set().Key(p+"script").Value(want).Build()).Error())
		deadline, got := time.Now().Add(5*time.Second), ""
		for got != want && time.Now().Before(deadline) {
			got, err = c.DoCache(ctx, c.B().Get().Key(p+"script").Cache(), time.Minute).ToString()
		}
		is.same("a cached value", got, want, err)
	}

	heard, listening := make(chan string, 1), make(chan struct{})
	go func() {
		ctx := rueidis.WithOnSubscriptionHook(ctx, func(rueidis.PubSubSubscription) { close(listening) })
		_ = c.Receive(ctx, c.B().Subscribe().Channel(p+"channel").Build(),
			func(m rueidis.PubSubMessage) { heard <- m.Message })
	}()
	select {
	case <-listening:
	case <-ctx.Done():
		return ctx.Err()
	}
	is.same("PUBLISH", nil, nil, do(c.B().Publish().Channel(p+"channel").Message("hello").Build()).Error())
	select {
	case text = <-heard:
		is.same("the message", text, "hello", nil)
	case <-ctx.Done():
		return ctx.Err()
	}

	time.AfterFunc(50*time.Millisecond, func() { do(c.B().Rpush().Key(p + "queue").Element("job").Build()) })
	list, err = do(c.B().Blpop().Key(p + "queue").Timeout(9).Build()).AsStrSlice()
	is.same("BLPOP", list, []string{p + "queue", "job"}, err)

	var found []string
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		page, err := do(c.B().Scan().Cursor(cursor).Match(p + "*").Count(100).Build()).AsScanEntry()
		is.same("SCAN", nil, nil, err)
		found, cursor = append(found, page.Elements...), page.Cursor
		if err != nil {
			break
		}
	}
	is.same("the keys found", len(found), 12, nil)
	err = do(c.B().Lpush().Key(p + "a").Element("x").Build()).Error()
	is.same("LPUSH to a string", err != nil && strings.HasPrefix(err.Error(), "WRONGTYPE"), true, nil)
	n, err := do(c.B().Del().Key(found...).Build()).AsInt64()
	is.same("DEL", n, int64(12), err)
	return is.err
}
