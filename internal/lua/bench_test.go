package lua

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// BenchmarkPrograms runs the scripts in testdata/bench. Redis can run them too, with redis-cli --eval.
func BenchmarkPrograms(b *testing.B) {
	paths, _ := filepath.Glob("testdata/bench/*.lua")
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(strings.TrimSuffix(filepath.Base(path), ".lua"), func(b *testing.B) { benchmarkRun(b, string(source)) })
	}
}

func BenchmarkEmptyRun(b *testing.B) { benchmarkRun(b, "return") }

func BenchmarkManyFunctions(b *testing.B) { benchmarkRun(b, manyFunctions()) }

func BenchmarkCompile(b *testing.B) {
	source := manyFunctions()
	b.SetBytes(int64(len(source)))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Compile(source, "test"); err != nil {
			b.Fatal(err)
		}
	}
}

// manyFunctions returns a script like those of job queues, which define many local functions and call a few.
func manyFunctions() string {
	source := "local call = type\nlocal function f0(key) return key end\n"
	for i := 1; i <= 40; i++ {
		source += fmt.Sprintf(`local function f%d(key, options)
			if options and options["limit"] then call("zadd", key .. ":delayed", options.limit + 1) end
			return f%d(key)
		end
		`, i, i/2)
	}
	return source + "f40('queue', {limit = 1})"
}

func benchmarkRun(b *testing.B, source string) {
	p, err := Compile(source, "test")
	if err != nil {
		b.Fatal(err)
	}
	s := newTestState()
	f := NewClosure(p, s.Globals()).Value()
	b.ReportAllocs()
	for b.Loop() {
		s.Reset(testLimits)
		s.Push(f)
		if err := s.PCall(0, 1, Nil); err != nil {
			b.Fatal(err)
		}
	}
}
