package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/conflict"
	"shoal/internal/tool/remote"
	"shoal/ring"
)

// conflictClient runs the subcommands of CONFLICTS on one node, and decodes their replies.
type conflictClient struct {
	node    remote.Options
	clients [ring.Databases]*redis.Client
}

// conflictedKey is one result of CONFLICTS SCAN.
type conflictedKey struct {
	db    int
	name  string
	kinds []string
}

func (c *conflictClient) close() {
	for _, client := range c.clients {
		if client != nil {
			_ = client.Close() // nothing is pending
		}
	}
}

// call runs a subcommand in a database, and passes its reply to decode.
func (c *conflictClient) call(ctx context.Context, db int, decode func(replyPart), args ...any) error {
	if c.clients[db] == nil {
		c.clients[db] = c.node.Client(db)
	}
	reply, err := send(ctx, c.clients[db], append([]any{"CONFLICTS"}, args...))
	switch {
	case redis.HasErrorPrefix(err, "unknown command"):
		return errors.New("the node has no CONFLICTS command: it needs shoal 0.3.0 or later")
	case err != nil:
		return nodeError{strings.TrimPrefix(err.Error(), "ERR "), err}
	}
	malformed := false
	decode(replyPart{reply.Val(), &malformed})
	if malformed {
		return fmt.Errorf("the reply to CONFLICTS %s has an unknown form: use the node's release of shoal", args[0])
	}
	return nil
}

// scan returns the keys in conflict of a database, sorted by name.
func (c *conflictClient) scan(ctx context.Context, db int, pattern string) (keys []conflictedKey, err error) {
	for cursor := "0"; ; {
		err := c.call(ctx, db, func(reply replyPart) {
			cursor = reply.at(0).text()
			for _, entry := range reply.at(1).list() {
				key := conflictedKey{db: db, name: entry.at(0).text()}
				for _, kind := range entry.at(1).list() {
					key.kinds = append(key.kinds, kind.kind().String())
				}
				keys = append(keys, key)
			}
		}, "SCAN", cursor, "MATCH", pattern, "COUNT", 1000)
		if err != nil {
			return nil, err
		}
		if cursor == "0" {
			break
		}
	}
	slices.SortFunc(keys, func(a, b conflictedKey) int { return cmp.Compare(a.name, b.name) })
	return slices.CompactFunc(keys, func(a, b conflictedKey) bool { return a.name == b.name }), nil
}

// get returns the conflicts of a key, and the context that has seen them.
func (c *conflictClient) get(ctx context.Context, db int, key string) (seen string, list []conflict.Conflict, _ error) {
	err := c.call(ctx, db, func(reply replyPart) {
		seen = reply.at(0).text()
		for _, x := range reply.at(1).list() {
			list = append(list, x.conflictAt(0))
		}
	}, "GET", key)
	return seen, list, err
}

// keep keeps a rival, or writes merged in its place if that is not nil. It reports false if the rival is gone.
func (c *conflictClient) keep(ctx context.Context, db int, key, seen, id string, merged []byte) (kept bool, _ error) {
	args := []any{"KEEP", key, seen, id}
	if merged != nil {
		args = append(args, "VALUE", merged)
	}
	err := c.call(ctx, db, func(reply replyPart) { kept = reply.int() == 1 }, args...)
	return kept, err
}

func (c *conflictClient) log(ctx context.Context, count int) (entries []conflict.Entry, _ error) {
	err := c.call(ctx, 0, func(reply replyPart) {
		for _, e := range reply.list() {
			entries = append(entries, conflict.Entry{
				At: e.at(0).int(), DB: int(e.at(1).int()), Key: []byte(e.at(2).text()), Conflict: e.conflictAt(3),
				Node: e.at(6).text(),
			})
		}
	}, "LOG", count)
	return entries, err
}

// replyPart is a value in a reply. A method that finds another type than it expects sets *malformed.
type replyPart struct {
	value     any
	malformed *bool
}

func partAs[T any](p replyPart) T {
	value, ok := p.value.(T)
	*p.malformed = *p.malformed || !ok
	return value
}

func (p replyPart) text() string { return partAs[string](p) }
func (p replyPart) int() int64   { return partAs[int64](p) }

func (p replyPart) list() (parts []replyPart) {
	for _, value := range partAs[[]any](p) {
		parts = append(parts, replyPart{value, p.malformed})
	}
	return parts
}

// at returns an element of an array, or null if there is none.
func (p replyPart) at(i int) replyPart {
	if values := partAs[[]any](p); i < len(values) {
		return replyPart{values[i], p.malformed}
	}
	return replyPart{nil, p.malformed}
}

func (p replyPart) kind() conflict.Kind {
	kind, ok := conflict.KindNamed(p.text())
	*p.malformed = *p.malformed || !ok
	return kind
}

// conflictAt decodes the kind, the element and the rivals that begin at an index of an array.
func (p replyPart) conflictAt(i int) conflict.Conflict {
	x := conflict.Conflict{Kind: p.at(i).kind()}
	if x.Kind.OfElement() {
		x.Element = []byte(p.at(i + 1).text())
	}
	for _, r := range p.at(i + 2).list() {
		rival := conflict.Rival{ID: r.at(1).text(), Written: r.at(2).int(), Expiry: r.at(3).int()}
		if rival.Deleted = r.at(0).value == nil; !rival.Deleted {
			rival.Value = []byte(r.at(0).text())
		}
		x.Rivals = append(x.Rivals, rival)
	}
	*p.malformed = *p.malformed || len(x.Rivals) == 0
	return x
}
