package script

import (
	"slices"
	"testing"

	"shoal/internal/types"
)

func TestCallsAreKnownOnlyIfTheTextProvesThem(t *testing.T) {
	const get = `redis.call('get', KEYS[1]) `
	for text, want := range map[string][]types.Code{
		get + get + `redis.pcall( "INCR" , 'payload')`: {getCode, types.Named("incr")},
		get + `return redis.error_reply('no')`:         {getCode},
		`redis.call('del', KEYS[1])`:                   {delCode, types.Release},
		get + `server.call('incr', KEYS[1])`:           {getCode, types.Named("incr")},

		get + `redis.call(ARGV[1], KEYS[1])`:              nil,
		get + `redis.call('get' .. 'del', KEYS[1])`:       nil,
		get + `redis.call('publish', 'c', 'm')`:           nil,
		get + `redis.call('\114push', KEYS[1], 1)`:        nil,
		get + `local call = redis.call call('rpush')`:     nil,
		get + `local r = redis r.call('rpush')`:           nil,
		get + `server.call('publish', 'c', 'm')`:          nil,
		get + `local s = server s.call('rpush')`:          nil,
		get + `redis['call']('rpush')`:                    nil,
		get + `redis . call('rpush')`:                     nil,
		get + `_G['re' .. 'dis'].call('rpush')`:           nil,
		get + `loadstring(ARGV[1])()`:                     nil,
		get + `load(function() return ARGV[1] end)()`:     nil,
		get + "-- redis.call\nredis.call('get', KEYS[1])": nil,
	} {
		p, err := Compile([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(want)
		if got, ok := p.Calls(); !slices.Equal(got, want) || ok != (want != nil) {
			t.Errorf("%s: got %v, %t; want %v", text, got, ok, want)
		}
	}
}

func TestALockReleaseMayUseTheTableServer(t *testing.T) {
	p, err := Compile([]byte("\nif server.call('get', KEYS[1]) == ARGV[1] then\n" +
		"return server.call('del', KEYS[1]) else return 0 end"))
	if err != nil || p.releaseLine != 2 {
		t.Errorf("got %+v, %v; want a release in line 2", p, err)
	}
}
