package types

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// This file implements the commands of siblings.go for one hash field, selected by a trailing FIELD name, as in VGET
// key FIELD name. Values written on both sides of a network partition remain siblings until the field is written again.
// A context is valid only for its field.

// field parses a trailing FIELD name, and returns nil if args is empty. For any other arguments it replies with an
// error, and ok is false.
func (c *Call) field(args [][]byte) (name []byte, ok bool) {
	switch {
	case len(args) == 0:
		return nil, true
	case len(args) == 2 && Is(args[0], "field"):
		return append([]byte{}, args[1]...), true // never nil
	}
	c.fail(errSyntax)
	return nil, false
}

// ofField returns the name under which a field's contexts are sealed, in place of the key.
func ofField(key, name []byte) []byte {
	return slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(key))), key, name)
}

// fieldVersions returns the live versions of a field, oldest first. If the key is not a hash, it replies WRONGTYPE and
// ok is false.
func (c *Call) fieldVersions(name []byte) (list []causal.Version, ok bool) {
	c.ReadsState = true
	if v := c.Row.Visible(c.Now); v != nil && v.Kind != causal.KindHash {
		c.fail(errWrongType)
		return nil, false
	}
	versions := c.Row.Versions
	if c.Row.Large() {
		versions = c.Row.Elements.VersionsOf(name)
	}
	versions = slices.DeleteFunc(slices.Clone(versions), func(v causal.Version) bool {
		_, is := c.valueOf(&v, name)
		return !is
	})
	if m := causal.MergeElement(versions); m.Expired(c.Now) {
		return nil, true
	}
	return byHLC(versions), true
}

// fieldSiblings returns the values of a field's versions, newest first. Increments that add up are one value.
func fieldSiblings(versions []causal.Version) []causal.Version {
	list := slices.DeleteFunc(slices.Clone(versions), func(v causal.Version) bool { return v.IsFieldTTLChange() })
	list = causal.FoldIncrements(list)
	for i := range list {
		_, list[i].Payload = list[i].Element()
	}
	slices.Reverse(list)
	return list
}

// unseenSiblings counts the values that remain of a field's versions without those that the context covers.
func unseenSiblings(versions []causal.Version, ctx causal.Context) int {
	seen := func(v causal.Version) bool { return ctx.Covers(v.Dot) }
	return len(fieldSiblings(slices.DeleteFunc(slices.Clone(versions), seen)))
}

// valueOf returns the value of v and reports whether v is a live version of the field.
func (c *Call) valueOf(v *causal.Version, name []byte) (value []byte, is bool) {
	if v.Kind != causal.KindHash || !v.Live(c.Now) {
		return nil, false
	}
	have, value := v.Element()
	return value, string(have) == string(name)
}

func (c *Call) vgetField(name []byte) {
	if list, ok := c.fieldVersions(name); ok {
		c.replySiblings(ofField(c.Key, name), fieldSiblings(list))
	}
}

func (c *Call) countTwins(name []byte) {
	if list, ok := c.fieldVersions(name); ok {
		c.int(int64(len(fieldSiblings(list))))
	}
}

// vsetField is VSET key context value FIELD name.
func (c *Call) vsetField(name []byte) {
	ctx, list, ok := c.seenOf(name)
	if !ok {
		return
	}
	left := unseenSiblings(list, ctx)
	if left >= c.Rules.Siblings {
		c.fail(errSiblings)
		return
	}
	c.Concurrent = left > 0
	if !c.Concurrent { // replaces all values of the field, like HSET
		e, _ := c.open(causal.KindHash)
		e.put(name, c.Args[1])
		e.close()
	} else {
		kept, expiry := c.withoutSeen(ctx, name), c.collectionExpiry(causal.KindHash)
		v := c.version(causal.KindHash)
		v.Payload, v.Expiry = causal.ElementPayload(name, c.Args[1]), expiry
		c.compose(kept, []causal.Version{v})
	}
	c.event(HashEvents, "hset")
	c.bulk(c.Rules.Signer.seal(ofField(c.Key, name), causal.Context{Vector: ctx.Vector}.With(c.Dots[0])))
}

// vdelField is VDEL key context FIELD name.
func (c *Call) vdelField(name []byte) {
	ctx, list, ok := c.seenOf(name)
	if !ok {
		return
	}
	all, left := len(fieldSiblings(list)), unseenSiblings(list, ctx)
	c.int(int64(all - left))
	if all == left {
		return
	}
	if left == 0 { // removes all values of the field, like HDEL
		e, _ := c.open(causal.KindHash)
		e.drop(name)
		e.closeAfterRemoval(HashEvents, "hdel")
		return
	}
	if c.Row.Large() {
		c.dropSeenOfLarge(ctx, name, list)
	} else {
		kept := c.withoutSeen(ctx, name)
		c.compose(kept, []causal.Version{c.version(causal.KindTombstone)})
	}
	c.event(HashEvents, "hdel")
}

// dropSeenOfLarge removes those of a field's versions that the context covers from a large hash. Some must remain.
func (c *Call) dropSeenOfLarge(ctx causal.Context, name []byte, versions []causal.Version) {
	var seen []causal.Dot
	for i := range versions {
		if ctx.Covers(versions[i].Dot) {
			seen = append(seen, versions[i].Dot)
		}
	}
	e, _ := c.open(causal.KindHash)
	e.big.edit(c).DropVersions(name, seen)
	c.rewriteLarge(e)
}

// seenOf opens the client's context of a field, the first argument, and reads the field's versions.
func (c *Call) seenOf(name []byte) (ctx causal.Context, list []causal.Version, ok bool) {
	if ctx, ok = c.Rules.Signer.open(ofField(c.Key, name), c.Args[0]); !ok {
		c.fail(errContext)
		return ctx, nil, false
	}
	if list, ok = c.fieldVersions(name); !ok {
		return ctx, nil, false
	}
	if c.lacksWritesOf(ctx) { // its vector would remove those of other fields too
		c.fail(errContextNews)
		return ctx, nil, false
	}
	return ctx, list, true
}

// withoutSeen returns the row's versions, except the field's values that the context covers and dead versions without
// counter state.
func (c *Call) withoutSeen(ctx causal.Context, name []byte) []causal.Version {
	c.flat()
	return slices.DeleteFunc(slices.Clone(c.Row.Versions), func(v causal.Version) bool {
		_, is := c.valueOf(&v, name)
		return is && ctx.Covers(v.Dot) || !v.Live(c.Now) && !v.Counts()
	})
}
