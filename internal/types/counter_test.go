package types

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

func TestIncrements(t *testing.T) {
	script(t, `
		incr k => 1
		incr k => 2
		get k => "2"
		strlen k => 1
		type k => string
		exists k => 1
		siblings k => 1
		incrby k 20 => 22
		decr k => 21
		decrby k 30 => -9
		getrange k 0 0 => "-"
		incrby k 9 => 0
		get k => "0"
		exists k => 1
		del k => 1
		get k => (nil)
		exists k => 0
		incr k => 1
		set k 100 => OK
		incr k => 101
		siblings k => 1
		getset k 7 => "101"
		decr k => 6
		set k text => OK
		get k => "text"
		strlen k => 4
		set k "" => OK
		get k => ""
		del k => 1
		mset k 5 => OK
		delifeq k 4 => 0
		decrby k 7 => -2
		delifeq k -2 => 1
		set k token nx => OK
		delifeq k token => 1
		exists k => 0
		mset k -2 => OK
		mget k => "-2"
	`)
}

func TestInvalidIncrementsAreRefused(t *testing.T) {
	script(t, `
		set k text => OK
		incr k => ERR value is not an integer or out of range
		incrbyfloat k 1 => ERR value is not a valid float
		set k 1.5 => OK
		incr k => ERR value is not an integer or out of range
		set k 9223372036854775806 => OK
		incr k => 9223372036854775807
		incr k => ERR increment or decrement would overflow
		incrby k 0 => 9223372036854775807
		get k => "9223372036854775807"
		incrby k one => ERR value is not an integer or out of range
		incrby k 9223372036854775808 => ERR value is not an integer or out of range
		decrby k -9223372036854775808 => ERR decrement would overflow
		del k => 1
		decrby k 9223372036854775807 => -9223372036854775807
		decr k => -9223372036854775808
		decr k => ERR increment or decrement would overflow
		incrbyfloat k one => ERR value is not a valid float
		incrbyfloat k inf => ERR increment would produce NaN or Infinity
		incrbyfloat k -INFinity => ERR increment would produce NaN or Infinity
		incrbyfloat k 1p3 => ERR value is not a valid float
		incrbyfloat k +-inf => ERR value is not a valid float
		incrbyfloat k 0x1p999999999 => ERR value is not a valid float
		incrbyfloat k nan => ERR value is not a valid float
		incrbyfloat k 1e999999999 => ERR value is not a valid float
	`)
}

func TestFloatIncrements(t *testing.T) {
	script(t, `
		incrbyfloat k 10.50 => "10.5"
		incrbyfloat k 0.1 => "10.6"
		incrbyfloat k -5 => "5.6"
		incr k => ERR value is not an integer or out of range
		set k 5.0e3 => OK
		incrbyfloat k 2.0e2 => "5200"
		incr k => 5201
		set k 3.0 => OK
		incrbyfloat k 1.0e0 => "4"
		incrbyfloat k 0x10 => "20"
		incrbyfloat k 0x1p3 => "28"
		incrbyfloat k 0x1e20001 => "31588381"
		incrbyfloat k 0e999999999 => "31588381"
		set k -0 => OK
		incrbyfloat k 0 => "0"
		incrbyfloat k 0.00000000000000001 => "0.00000000000000001"
		incrbyfloat k -1.00000000000000001 => "-1"
		get k => "-1"
	`)
}

func TestAnIncrementKeepsTheTTL(t *testing.T) {
	script(t, `
		set k 5 ex 10 => OK
		incr k => 6
		ttl k => 10
		later 4000
		incr k => 7
		ttl k => 6
		persist k => 1
		incr k => 8
		ttl k => -1
		expire k 5 => 1
		incr k => 9
		pttl k => 5000
		getex k persist => "9"
		ttl k => -1
		getex k ex 5 => "9"
		incr k => 10
		set k 11 keepttl => OK
		incr k => 12
		ttl k => 5
		later 5000
		get k => (nil)
		ttl k => -2
		incr k => 1
		ttl k => -1
		expire k 5 => 1
		incr k => 2
		ttl k => 5
		later 5000
		incr k => 1
		ttl k => -1
		expire k -1 => 1
		incr k => 1
	`)
}

// A chain has the same effect on counters as its commands run one by one.
func TestAChainCountsAsItsCommandsDo(t *testing.T) {
	commands := []string{
		"incr", "incrby 5", "decr", "incrbyfloat 0.5", "incrbyfloat 1.5", "set 7", "set 8 keepttl", "set text",
		"getset 9", "del", "get",
		"expire 100", "persist", "getex ex 50", "ttl",
	}
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		alone, chained := newStore(t), newStore(t)
		said := ""
		for range 1 + r.IntN(4) {
			var list, want []string
			for range 1 + r.IntN(5) {
				command := commands[r.IntN(len(commands))]
				words := strings.Fields(command)
				list, want = append(list, command), append(want, alone.do(words[0], "k", words[1:]...))
			}
			_, got := chained.chain(list...)
			said += fmt.Sprintf("\n%v => %s", list, got)
			if got != strings.Join(want, " ") {
				t.Fatalf("seed %d:%s\n   want %v", seed, said, want)
			}
			if row := chained.rows["k"]; row.Versions != nil && slices.ContainsFunc(row.Versions[1:],
				func(v causal.Version) bool { return v.Dot == row.Versions[0].Dot }) {
				t.Fatalf("seed %d:%s\n   one dot twice: %v", seed, said, row)
			}
		}
	}
}
