package main

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"shoal/test/resptest"
)

// wrapper is how the calls of a unit are sent.
type wrapper int

const (
	alone wrapper = iota
	inMulti
	inScript
	inLongScript
)

// runCalls is a script that runs the commands in its arguments, each of which follows its length.
const runCalls = "local out, i = {}, 1 while i <= #ARGV do local n = tonumber(ARGV[i]) " +
	"out[#out + 1] = redis.pcall(unpack(ARGV, i + 1, i + n)) i = i + n + 1 end return out"

// wasteTime makes a script too long for a tick.
const wasteTime = "for _ = 1, 3e6 do end "

// unit is a command, a transaction or a script.
type unit struct {
	wrapper  wrapper
	calls    []call
	declared []string // the KEYS of a script
}

// commands returns what is sent for the unit. The last reply is its result.
func (u unit) commands() (list [][]string) {
	for _, c := range u.calls {
		list = append(list, c.args)
	}
	switch u.wrapper {
	case alone:
		return list
	case inMulti:
		return slices.Concat([][]string{{"multi"}}, list, [][]string{{"exec"}})
	}
	eval := append([]string{"eval", runCalls, strconv.Itoa(len(u.declared))}, u.declared...)
	if u.wrapper == inLongScript {
		eval[1] = wasteTime + runCalls
	}
	for _, args := range list {
		eval = append(append(eval, strconv.Itoa(len(args))), args...)
	}
	return [][]string{eval}
}

// results returns one reply for each call, or nil if the transaction or script failed as a whole.
func (u unit) results(replies []resptest.Reply) []resptest.Reply {
	if u.wrapper == alone || len(replies) == 0 {
		return replies
	}
	if last := replies[len(replies)-1]; len(last.Items) == len(u.calls) {
		return last.Items
	}
	return nil
}

var keyName = regexp.MustCompile(`^[a-z0]\d\{\w+\}$`)

func (c call) keys() (keys []string) {
	for _, arg := range c.args {
		if len(arg) < 20 && keyName.MatchString(arg) {
			keys = append(keys, arg)
		}
	}
	return keys
}

// keys returns the unit's keys in the order of their first use.
func (u unit) keys() (keys []string) {
	for _, c := range u.calls {
		for _, key := range c.keys() {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// has reports whether the unit calls one of the commands.
func (u unit) has(names ...string) bool {
	return slices.ContainsFunc(u.calls, func(c call) bool { return slices.Contains(names, c.name()) })
}

// dependsOn reports whether the unit's replies may depend on one of the keys.
func (u unit) dependsOn(keys []string) bool {
	among := func(key string) bool { return slices.Contains(keys, key) }
	return u.has("keys", "dbsize") || slices.ContainsFunc(u.keys(), among)
}

// atomicIn reports whether the manual promises that the unit is applied entirely or not at all.
func (u unit) atomicIn(s *scenario) bool {
	keys := u.keys()
	switch {
	case s.strong:
		return true
	case u.has("flushdb", "flushall"), u.wrapper == inMulti && u.has("keys", "dbsize"):
		return false
	case !s.spread || len(keys) < 2:
		return true
	case u.wrapper == alone && u.has("mset", "del", "unlink"):
		return false
	}
	return !slices.ContainsFunc(keys, func(key string) bool { return key[2:] != keys[0][2:] })
}

func (u unit) String() string {
	var calls []string
	for _, c := range u.calls {
		calls = append(calls, abbreviated(c.String(), 160))
	}
	text := strings.Join(calls, "; ")
	switch u.wrapper {
	case inMulti:
		return "multi; " + text + "; exec"
	case inScript:
		return "script with KEYS [" + strings.Join(u.declared, " ") + "]: " + text
	case inLongScript:
		return "long script with KEYS [" + strings.Join(u.declared, " ") + "]: " + text
	}
	return text
}

func abbreviated(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return text[:most*3/4] + "...(" + strconv.Itoa(len(text)) + " bytes)..." + text[len(text)-most/4:]
}
