package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
)

// command is the arguments of a command, as go-redis takes them.
type command []any

// words splits a command line at its spaces.
func words(format string, args ...any) (c command) {
	for word := range strings.FieldsSeq(fmt.Sprintf(format, args...)) {
		c = append(c, word)
	}
	return c
}

// check is a read and its reply, as fmt.Sprint shows it.
type check struct {
	read command
	want string
}

const missing = "<nil>"

// anyStart begins a wanted reply whose first words differ between releases.
const anyStart = "…"

func (c check) accepts(got string) bool {
	ending, open := strings.CutPrefix(c.want, anyStart)
	return got == c.want || open && strings.HasSuffix(got, ending)
}

// dataset is what a release writes and what must be read after the upgrade. The golden data directories and backups
// contain it, so a change to its writes requires recording them again.
type dataset struct {
	early  []command
	late   []command // written while the last of three nodes is down
	checks []check
	// changes are writes of the current version to what the release wrote, and reads of their results.
	changes []check

	siblings bool // database 0 has a key with siblings
	policy   bool // the keys price:* have the merge policy NEWEST
	paged    bool // a checkpoint has stored collections in pages
	rowFile  bool // the log refers to a row file
}

func (d *dataset) write(format string, args ...any) {
	d.early = append(d.early, words(format, args...))
}

func (d *dataset) writeLate(format string, args ...any) {
	d.late = append(d.late, words(format, args...))
}

func (d *dataset) change(want any, format string, args ...any) {
	d.changes = append(d.changes, check{words(format, args...), fmt.Sprint(want)})
}

func (d *dataset) expect(want any, format string, args ...any) {
	d.checks = append(d.checks, check{words(format, args...), fmt.Sprint(want)})
}

// expiry is the end of every long TTL: 1 January 2100, in Unix seconds.
const expiry = 4102444800

// newDataset has about three times so many keys, whose values are padded to about valueBytes.
func newDataset(r release, s scenario, keys, valueBytes int) *dataset {
	d := &dataset{}
	d.addStrings(keys, strings.Repeat("x", valueBytes))
	if !s.standalone {
		d.addSiblings()
	}
	if r.rolling() {
		for _, n := range []int{5, min(5*keys, 2000)} {
			d.addCollections(n)
			d.addCopy(n)
		}
		d.addCatalog()
	}
	if r.level >= ring.Level3 {
		d.addLevel3(s)
	}
	return d
}

func (d *dataset) addStrings(keys int, padding string) {
	d.write("SET flushed v")
	d.write("FLUSHALL")
	d.expect(missing, "GET flushed")
	for i := range keys {
		d.write("SET plain:%d %d%s", i, i, padding)
		d.expect(fmt.Sprint(i, padding), "GET plain:%d", i)
		d.write("SET {tag}:%d %d EXAT %d", i, i, expiry)
		d.expect(i, "GET {tag}:%d", i)
		d.expect(expiry, "EXPIRETIME {tag}:%d", i)

		d.write("SET changed:%d old", i)
		switch i % 4 {
		case 0:
			d.write("DEL changed:%d", i)
			d.expect(missing, "GET changed:%d", i)
		case 1:
			d.writeLate("DEL changed:%d", i)
			d.expect(missing, "GET changed:%d", i)
		case 2:
			d.writeLate("SET changed:%d new", i)
			d.expect("new", "GET changed:%d", i)
		case 3:
			d.write("PEXPIRE changed:%d 1", i)
			d.expect(missing, "GET changed:%d", i)
		}
	}
	for key, value := range map[string]string{"": "empty key", "empty value": "", "\x00\x01\xff\x00": "\x00\r\n"} {
		d.early = append(d.early, command{"SET", key, value})
		d.checks = append(d.checks, check{command{"GET", key}, value})
	}
	d.write("SET persisted v EX 1000")
	d.write("PERSIST persisted")
	d.expect(-1, "TTL persisted")

	d.change("OK", "SET plain:0 new")
	d.change("new", "GET plain:0")
	d.change(1, "DEL plain:1")
	d.change(missing, "GET plain:1")
	d.change(3, "INCR {tag}:2")
	d.change(3, "GET {tag}:2")
	d.change(expiry, "EXPIRETIME {tag}:2")
	d.change(1, "DEL plain:2")
	d.change(2, "SADD plain:2 a b")
	d.change(2, "SCARD plain:2")
	d.change("OK", "SET changed:0 again")
	d.change("again", "GET changed:0")
}

func (d *dataset) addSiblings() {
	d.siblings = true
	for _, value := range siblingValues {
		d.early = append(d.early, command{"VSET", siblingKey, "", value})
	}
	d.expect(len(siblingValues), "SIBLINGS %s", siblingKey)
	d.change(1, "SIBLINGS plain:0")
}

func (d *dataset) addCollections(n int) {
	for i := range n {
		d.write("HSET hash:%d field%d %d", n, i, i)
		d.write("SADD set:%d member%d", n, i)
		d.write("ZADD zset:%d %d member%d", n, i, i)
		d.write("RPUSH list:%d item%d", n, i)
		d.write("XADD stream:%d %d-1 field %d", n, i+1, i)
		d.write("INCRBY counter:%d 2", n)
		if i > 0 {
			d.expect(i, "HGET hash:%d field%d", n, i)
			d.expect(1, "SISMEMBER set:%d member%d", n, i)
			d.expect(i, "ZSCORE zset:%d member%d", n, i)
			d.expect(fmt.Sprint("item", i), "LINDEX list:%d %d", n, i-1)
			d.expect(fmt.Sprintf("[[%d-1 [field %d]]]", i+1, i), "XRANGE stream:%d %d %d", n, i+1, i+1)
		}
	}
	d.write("EXPIREAT hash:%d %d", n, expiry)
	d.write("XGROUP CREATE stream:%d group 0", n)
	d.write("XREADGROUP GROUP group consumer COUNT 2 STREAMS stream:%d >", n)
	d.write("SETBIT bitmap:%d %d 1", n, n)
	d.write("PFADD hyperloglog:%d a b c", n)
	d.write("GEOADD geo:%d 13.4 52.5 berlin 2.35 48.85 paris", n)
	d.late = append(d.late, words("HDEL hash:%d field0", n), words("SREM set:%d member0", n),
		words("ZREM zset:%d member0", n), words("LPOP list:%d", n), words("INCR counter:%d", n))
	for _, read := range []string{"HLEN hash", "SCARD set", "ZCARD zset", "LLEN list"} {
		d.expect(n-1, "%s:%d", read, n)
	}
	d.expect(n, "XLEN stream:%d", n)
	d.expect("[[1-1 [field 0]]]", "XRANGE stream:%d 1 1", n)
	d.expect(expiry, "EXPIRETIME hash:%d", n)
	d.expect(2*n+1, "GET counter:%d", n)
	d.expect("[2 1-1 2-1 [[consumer 2]]]", "XPENDING stream:%d group", n)
	d.expect(n, "BITPOS bitmap:%d 1", n)
	d.expect(1, "BITCOUNT bitmap:%d", n)
	d.expect(3, "PFCOUNT hyperloglog:%d", n)
	d.expect("[paris]", "GEOSEARCH geo:%d FROMLONLAT 2 49 BYRADIUS 100 km", n)
	d.expect("[berlin]", "GEOSEARCH geo:%d FROMLONLAT 13.4 52.5 BYRADIUS 1 m", n)
}

// addCopy copies a set of addCollections from database 0 to database 1.
func (d *dataset) addCopy(n int) {
	d.write("COPY set:%d copied:%d DB 1", n, n)
	d.expect("OK", "SELECT 1")
	d.expect(n, "SCARD copied:%d", n)
	for i := range n {
		d.expect(1, "SISMEMBER copied:%d member%d", n, i)
	}
	d.expect("OK", "SELECT 0")
}

func (d *dataset) addCatalog() {
	d.write("ACL SETUSER reader on >reader-password ~plain:* +get")
	d.expect("OK", "ACL DRYRUN reader GET plain:0")
	d.expect(anyStart+"has no permissions to access the 'other' key", "ACL DRYRUN reader GET other")
	d.expect(anyStart+"has no permissions to run the 'del' command", "ACL DRYRUN reader DEL plain:0")
	d.expect("OK", "AUTH reader reader-password")
	d.expect("OK", "AUTH default none")
	d.early = append(d.early, command{"FUNCTION", "LOAD",
		"#!lua name=library\nredis.register_function('double', function(keys, args) return 2 * args[1] end)"})
	d.expect(42, "FCALL double 0 21")
}

// pipelined runs commands in order on one connection, and passes each reply to handle.
func pipelined(c *redis.Client, commands []command, handle func(i int, reply string) error) error {
	const depth = 100
	ctx := context.Background()
	conn := c.Conn()
	defer conn.Close()
	for start := 0; start < len(commands); start += depth {
		pipe := conn.Pipeline()
		var replies []*redis.Cmd
		for _, args := range commands[start:min(start+depth, len(commands))] {
			replies = append(replies, pipe.Do(ctx, args...))
		}
		_, _ = pipe.Exec(ctx) // each reply has its own error
		for i, reply := range replies {
			value, err := reply.Result()
			if err == nil || errors.Is(err, redis.Nil) {
				err = handle(start+i, fmt.Sprint(value))
			}
			if err != nil {
				return fmt.Errorf("%s: %.60q: %w", c.Options().Addr, commands[start+i], err)
			}
		}
	}
	return nil
}

func writeAll(c *redis.Client, commands []command) error {
	return pipelined(c, commands, func(int, string) error { return nil })
}

func checkAll(c *redis.Client, checks []check) error {
	reads := make([]command, len(checks))
	for i, x := range checks {
		reads[i] = x.read
	}
	return pipelined(c, reads, func(i int, got string) error {
		if !checks[i].accepts(got) {
			return fmt.Errorf("got %.60q, want %.60q", got, checks[i].want)
		}
		return nil
	})
}

// verify reads the whole dataset through one node of the current version.
func (d *dataset) verify(c *redis.Client) error {
	if err := checkAll(c, d.checks); err != nil {
		return err
	}
	// SCAN depends on the order in which rows are stored, which GET does not.
	unseen := map[string]bool{}
	for _, write := range d.early {
		if write[0] == "SET" && strings.HasPrefix(fmt.Sprint(write[1]), "{tag}") {
			unseen[fmt.Sprint(write[1])] = true
		}
	}
	ctx := context.Background()
	keys := c.Scan(ctx, 0, "{tag}*", int64(len(unseen)/4)).Iterator()
	for keys.Next(ctx) {
		delete(unseen, keys.Val())
	}
	if keys.Err() != nil || len(unseen) > 0 {
		return fmt.Errorf("SCAN missed %d keys (error: %v)", len(unseen), keys.Err())
	}
	return nil
}

const siblingKey, contextKey = "siblings", "context of siblings"

var siblingValues = []string{"first", "second", "third"}

func readSiblings(c *redis.Client) (causalContext string, values []string, err error) {
	reply, err := c.Do(context.Background(), "VGET", siblingKey).Slice()
	if err != nil {
		return "", nil, err
	}
	for _, sibling := range reply[1].([]any) {
		values = append(values, sibling.([]any)[0].(string))
	}
	slices.Sort(values)
	return reply[0].(string), values, nil
}

// saveContext stores the context of the siblings, as a client might hold it during an upgrade.
func saveContext(c *redis.Client) error {
	causalContext, _, err := readSiblings(c)
	if err != nil {
		return err
	}
	return writeAll(c, []command{{"SET", contextKey, causalContext}})
}

// verifyWrites checks that writes of the current version supersede those of the release, also with a context that the
// release issued. It changes the dataset, so it comes last.
func (d *dataset) verifyWrites(c *redis.Client) error {
	if err := checkAll(c, d.changes); err != nil || !d.siblings {
		return err
	}
	if _, values, err := readSiblings(c); err != nil || !slices.Equal(values, siblingValues) {
		return fmt.Errorf("the siblings are %q (error: %v), want %q", values, err, siblingValues)
	}
	causalContext, err := c.Get(context.Background(), contextKey).Result()
	if err != nil {
		return fmt.Errorf("the saved context: %w", err)
	}
	if err := writeAll(c, []command{{"VSET", siblingKey, causalContext, "resolved"}}); err != nil {
		return err
	}
	return checkAll(c, []check{{words("SIBLINGS %s", siblingKey), "1"}, {words("GET %s", siblingKey), "resolved"}})
}
