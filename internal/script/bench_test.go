package script

import (
	"testing"

	"shoal/internal/types"
)

// BenchmarkScripts measures scripts without the cost of their commands.
func BenchmarkScripts(b *testing.B) {
	space := spaceFunc(func([][]byte) types.Reply { return types.Reply{Form: types.Bulk, Value: argsGiven[0]} })
	for _, s := range []struct{ name, text string }{
		{"release", `if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end`},
		{"limit", `local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('pexpire', KEYS[1], ARGV[2]) end ` +
			`return {n, redis.call('pttl', KEYS[1])}`},
		{"job", `local o = cmsgpack.unpack('\131\168attempts\3\165delay\0\167backoff\130\164type\163exp\161d\9')
			local id = redis.call('incr', KEYS[1] .. ':id')
			redis.call('hset', KEYS[1] .. id, 'opts', cjson.encode(o), 'data', ARGV[1], 'delay', o.delay)
			return {id, cjson.decode('{"id":"17","queueKey":"bull:mail","fpof":false}').id}`},
		{"loop", `local s = 0 for i = 1, 10000 do s = s + i end return s`},
		{"table", `local t = {} for i = 1, 1000 do t[#t + 1] = i .. 'x' end return #t`},
	} {
		b.Run(s.name, func(b *testing.B) {
			p, err := Compile([]byte(s.text))
			if err != nil {
				b.Fatal(err)
			}
			m := NewMachine()
			r := Run{
				Program: p, Keys: keysGiven[:1], Args: argsGiven[:2], Space: space,
				Limits: Limits{Steps: 1e8, Bytes: 1 << 30},
			}
			b.ReportAllocs()
			for b.Loop() {
				if reply, _ := m.Run(&r); reply.Form == types.Error {
					b.Fatal(reply.Err)
				}
			}
		})
	}
}

func BenchmarkNewMachine(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		NewMachine()
	}
}
