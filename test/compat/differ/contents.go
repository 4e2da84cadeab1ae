package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"shoal/test/resptest"
)

// contents is everything in a database, by key.
type contents map[string]observations

// observations are the replies of the commands that describe one key. A missing key has none.
type observations []observation

type observation struct {
	call  call
	reply resptest.Reply
}

// describe returns the commands that read all of a key of a type. Whatever a later reply can depend on must be among
// it, or resolve cannot tell whether a write with an unknown outcome was applied.
func describe(key, keyType string) []call {
	calls := []call{{args: []string{"type", key}}, {args: []string{"pexpiretime", key}, compare: distant}}
	switch keyType {
	case "string":
		return append(calls, call{args: []string{"get", key}})
	case "hash":
		deadlines := []string{"hpexpiretime", key, "fields", "12"}
		for i := range 12 {
			deadlines = append(deadlines, "f"+strconv.Itoa(i))
		}
		return append(calls, call{args: []string{"hgetall", key}, compare: pairs},
			call{args: deadlines, compare: distant})
	case "set":
		return append(calls, call{args: []string{"smembers", key}, compare: unsorted})
	case "zset":
		return append(calls, call{args: []string{"zrange", key, "0", "-1", "withscores"}})
	case "list":
		return append(calls, call{args: []string{"lrange", key, "0", "-1"}})
	}
	calls = append(calls, call{args: []string{"xrange", key, "-", "+"}},
		call{args: []string{"xinfo", "stream", key}, compare: placed},
		call{args: []string{"xinfo", "groups", key}, compare: placed})
	for _, group := range []string{"g1", "g2"} {
		calls = append(calls, call{args: []string{"xpending", key, group}},
			call{args: []string{"xinfo", "consumers", key, group}, compare: aged})
	}
	return calls
}

// readContents reads the selected database. It fails if SCAN and KEYS disagree, or on any cluster error.
func readContents(c *resptest.Client) (contents, error) {
	keys, err := listKeys(c)
	if err != nil {
		return nil, err
	}
	var commands [][]string
	for _, key := range keys {
		commands = append(commands, []string{"type", key})
	}
	types, err := askAll(c, commands)
	if err != nil {
		return nil, err
	}
	var calls []call
	var subjects []string // the key of each call, which is not the first argument of XINFO
	commands = nil
	for i, key := range keys {
		for _, c := range describe(key, types[i].Text) {
			calls, commands, subjects = append(calls, c), append(commands, c.args), append(subjects, key)
		}
	}
	replies, err := c.Do(commands)
	if err != nil {
		return nil, err
	}
	all := contents{}
	for i, reply := range replies {
		if errorPrefix(reply) != "" {
			return nil, replyError{calls[i], reply}
		}
		if strings.HasPrefix(reply.Text, "HYLL") && len(reply.Text) >= 16 {
			reply.Text = reply.Text[:8] + reply.Text[16:] // without the cached estimate
		}
		all[subjects[i]] = append(all[subjects[i]], observation{calls[i], reply})
	}
	return all, nil
}

func listKeys(c *resptest.Client) ([]string, error) {
	listed, err := ask(c, "keys", "*")
	if err != nil {
		return nil, err
	}
	var scanned []string
	for cursor := "0"; ; {
		page, err := ask(c, "scan", cursor, "count", "1000")
		if err != nil {
			return nil, err
		}
		scanned = append(scanned, texts(page.Items[1])...)
		if cursor = page.Items[0].Text; cursor == "0" {
			break
		}
	}
	keys := texts(listed)
	slices.Sort(keys)
	slices.Sort(scanned)
	if !slices.Equal(keys, slices.Compact(scanned)) {
		return nil, fmt.Errorf("KEYS returns %v, and SCAN %v", keys, scanned)
	}
	return keys, nil
}

func texts(array resptest.Reply) (list []string) {
	for _, item := range array.Items {
		list = append(list, item.Text)
	}
	return list
}

func (o observation) equal(other observation) bool {
	return same(o.call.compare, o.reply, other.reply) ||
		o.call.name() == "zrange" && unsignedZeros(o.reply.String()) == unsignedZeros(other.reply.String())
}

func (o observations) equal(other observations) bool {
	return slices.EqualFunc(o, other, observation.equal)
}

// differs returns the first difference between Redis's contents and shoal's, or nil.
func (theirs contents) differs(ours contents) error {
	all := maps.Clone(theirs)
	maps.Copy(all, ours)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if theirs[key] == nil || ours[key] == nil {
			return failf("contents", []string{key}, "%s exists in redis-server: %v, in shoal: %v",
				key, theirs[key] != nil, ours[key] != nil)
		}
		for i, want := range theirs[key] {
			if got := ours[key][i]; !want.equal(got) {
				a, b := excerpts(want.reply.String(), got.reply.String())
				return failf("contents", []string{key}, "%s\n    redis-server: %s\n    shoal:        %s",
					want.call, a, b)
			}
		}
	}
	return nil
}

// contentsAt reads the scenario's database through a node. It starts again after an error that the state permits.
func (t *trial) contentsAt(n *node) (all contents, err error) {
	for range 50 {
		var c *resptest.Client
		if c, err = n.control(t.database); err == nil {
			all, err = readContents(c)
		}
		if err == nil {
			return all, nil
		}
		n.disconnect()
		refusal, ok := errors.AsType[replyError](err)
		if !ok || !t.permits(errorPrefix(refusal.reply), []call{refusal.call}) {
			break
		}
		t.pause(retryPause)
	}
	return nil, failf("survey", nil, "reading everything through %s: %v", n.Name, err)
}

// compareContents compares all of Redis's keys with what each of the nodes returns.
func (t *trial) compareContents(nodes ...*node) error {
	theirs, err := readContents(t.oracle)
	if err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	for _, n := range nodes {
		t.logf(nil, "everything is read through %s", n.Name)
		ours, err := t.contentsAt(n)
		if err != nil {
			return err
		}
		if err := theirs.differs(ours); err != nil {
			return err
		}
	}
	return nil
}

// survey is a step that compares all keys through one node.
type survey struct{ node int }

func (s survey) run(t *trial) error {
	nodes := t.cluster.serving()
	return t.compareContents(nodes[s.node%len(nodes)])
}
