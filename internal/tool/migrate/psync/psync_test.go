package psync

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
)

// answering returns a link to a source that sends the given text, a few bytes at a time, and then closes it.
func answering(t *testing.T, text string) *Conn {
	ours, theirs := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, theirs) }()
	go func() {
		defer theirs.Close()
		for rest := text; rest != ""; rest = rest[min(7, len(rest)):] {
			if _, err := io.WriteString(theirs, rest[:min(7, len(rest))]); err != nil {
				return
			}
		}
	}()
	c := newConn(t.Context(), ours)
	t.Cleanup(c.Close)
	return c
}

func TestSync(t *testing.T) {
	for reply, want := range map[string]string{
		"\n\n+FULLRESYNC new 5\r\n": "{new 5 true} <nil>",
		"+CONTINUE\r\n":             "{old 9 false} <nil>",
		"+CONTINUE new\r\n":         "{new 9 false} <nil>",
		"-NOPERM no\r\n":            "{ 0 false} the source does not allow PSYNC (NOPERM no)",
		"-NOMASTERLINK later\r\n":   `{ 0 false} the source answers "NOMASTERLINK later"`,
		"+FULLRESYNC new x\r\n":     `{ 0 false} the source answers "FULLRESYNC new x"`,
	} {
		if start, err := answering(t, reply).Sync("old", 9); fmt.Sprint(start, err) != want {
			t.Errorf("%q: got %v %v, want %s", reply, start, err, want)
		}
	}
}

func TestSnapshot(t *testing.T) {
	mark := strings.Repeat("m", markLength)
	data := strings.Repeat("data", 30) + mark[1:] + "."
	sized := fmt.Sprintf("\n\n$%d\r\n%s", len(data), data)
	for _, sent := range []string{sized, "\n$EOF:" + mark + "\r\n" + data + mark} {
		var got bytes.Buffer
		if err := answering(t, sent).Snapshot(&got); err != nil || got.String() != data {
			t.Errorf("%q: got %q, %v", sent, &got, err)
		}
		if err := answering(t, sent[:len(sent)-1]).Snapshot(io.Discard); err == nil {
			t.Errorf("%q is accepted without its last byte", sent)
		}
	}
}

const twoCommands = "*1\r\n$4\r\nPING\r\n*3\r\n$3\r\nSET\r\n$0\r\n\r\n$2\r\n\r\n\r\n"

func TestCommandsWaitForTheirLastByte(t *testing.T) {
	var stream bytes.Buffer
	commands := NewCommands(&stream, 100)
	var got []string
	for i := range len(twoCommands) {
		stream.WriteByte(twoCommands[i])
		if args, end, err := commands.Next(); err == nil {
			got = append(got, fmt.Sprintf("%q %d %d", args, end, i+1))
		} else if !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
	}
	if want := `["PING"] 114 14, ["SET" "" "\r\n"] 141 41`; strings.Join(got, ", ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMalformedCommandsAreRefused(t *testing.T) {
	for _, text := range []string{"\r\n", "PING\r\n", "*0\r\n", "*-1\r\n", "*1\r\n$9999999999\r\n", "*1\r\n$1\r\nabc"} {
		if _, _, err := NewCommands(strings.NewReader(text), 0).Next(); !errors.Is(err, errMalformed) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func FuzzCommands(f *testing.F) {
	f.Add([]byte(twoCommands))
	f.Fuzz(func(t *testing.T, stream []byte) {
		for commands := NewCommands(bytes.NewReader(stream), 0); ; {
			args, end, err := commands.Next()
			if err != nil {
				return
			}
			if len(args) == 0 || end > int64(len(stream)) {
				t.Fatalf("got %q, which ends at %d", args, end)
			}
		}
	})
}
