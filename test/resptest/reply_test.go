package resptest

import (
	"bufio"
	"io"
	"slices"
	"strings"
	"testing"
)

func reader(text string) *bufio.Reader { return bufio.NewReader(strings.NewReader(text)) }

func TestReadKeepsEveryByte(t *testing.T) {
	const wire = "*8\r\n+OK\r\n$-1\r\n*-1\r\n_\r\n$4\r\na\r\nb\r\n=5\r\ntxt:x\r\n*0\r\n" +
		"%2\r\n:2\r\n~2\r\n#t\r\n#f\r\n:1\r\n,1.5\r\n"
	reply, err := Read(reader(wire))
	const want = `*[+OK $nil *nil _ $"a\r\nb" ="txt:x" *[] %[:1 ,1.5 :2 ~[#f #t]]]`
	if got := reply.Normalized().String(); err != nil || got != want {
		t.Errorf("got %s (error: %v), want %s", got, err, want)
	}
	if reply.Wire() != wire {
		t.Errorf("the encoding is %q", reply.Wire())
	}
	for n := range len(wire) {
		want := io.ErrUnexpectedEOF
		if n == 0 {
			want = io.EOF
		}
		if _, err := Read(reader(wire[:n])); err != want {
			t.Errorf("the first %d bytes: got %v, want %v", n, err, want)
		}
	}
}

func TestReadRejectsOtherEncodings(t *testing.T) {
	for _, wire := range []string{
		"\n", "\r\n", "+OK\n", "?1\r\n", "$01\r\na\r\n", "$-2\r\n", "$1\r\nabc", "*0\n", "$9999999999\r\n",
	} {
		if reply, err := Read(reader(wire)); err == nil {
			t.Errorf("%q is read as %s", wire, reply)
		}
	}
}

func TestRequestsAreReadBack(t *testing.T) {
	want := []string{"set", "", "a\r\nb"}
	if got, err := ReadRequest(reader(string(Request(want...)))); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q (error: %v)", got, err)
	}
	for _, wire := range []string{"+set\r\n", "*-1\r\n", "*1\r\n:1\r\n", "*1\r\n$-1\r\n"} {
		if got, err := ReadRequest(reader(wire)); err == nil {
			t.Errorf("%q is read as %q", wire, got)
		}
	}
}
