package psync

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/internal/tool/remote"
)

const (
	dialTimeout = 10 * time.Second
	// silence is Redis's repl-timeout. A source sends a PING every ten seconds, and a newline every second while it
	// prepares a snapshot.
	silence = time.Minute
	// markLength is the length of the random text that ends a snapshot of unknown size.
	markLength = 40
	bufferSize = 256 << 10
	// tooManyClients is in the one ERR reply that is temporary.
	tooManyClients = "max number of clients"
)

// Errors that another attempt does not fix.
var (
	ErrForbidden   = errors.New("the source does not allow PSYNC")
	ErrCredentials = errors.New("the source refuses the user or password")
)

// Conn is a replication link. Ack and Close may be called concurrently with the other methods.
type Conn struct {
	conn net.Conn
	in   *bufio.Reader
	stop func() bool
}

// timeoutReader fails once its connection has been silent for too long.
type timeoutReader struct{ net.Conn }

func (r timeoutReader) Read(p []byte) (int, error) {
	if err := r.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}
	return r.Conn.Read(p)
}

// Dial connects and introduces the replica. The connection closes when ctx ends.
func Dial(ctx context.Context, o remote.Options) (*Conn, error) {
	plain := &net.Dialer{Timeout: dialTimeout}
	dial := plain.DialContext
	if o.TLS != nil {
		dial = (&tls.Dialer{NetDialer: plain, Config: o.TLS}).DialContext
	}
	conn, err := dial(ctx, "tcp", o.Addr)
	if err != nil {
		return nil, err
	}
	c := newConn(ctx, conn)
	if err := c.introduce(o); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func newConn(ctx context.Context, conn net.Conn) *Conn {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // the pending read reports it
	return &Conn{conn: conn, in: bufio.NewReaderSize(timeoutReader{conn}, bufferSize), stop: stop}
}

// Close ends the link.
func (c *Conn) Close() {
	c.stop()
	_ = c.conn.Close() // nothing that was written matters any more
}

func (c *Conn) introduce(o remote.Options) error {
	if o.User != "" || o.Password != "" {
		auth := []string{"AUTH", o.Password}
		if o.User != "" {
			auth = []string{"AUTH", o.User, o.Password}
		}
		if reply, err := c.ask(auth...); err != nil {
			return err
		} else if strings.Contains(reply, tooManyClients) {
			return refusal(reply)
		} else if reply != "+OK" {
			return ErrCredentials // the reply of a server without AUTH repeats the arguments
		}
	}
	// Without REPLCONF the replica could not acknowledge, and the source would drop it.
	reply, err := c.ask("REPLCONF", "capa", "eof", "capa", "psync2")
	if err != nil {
		return err
	} else if reply != "+OK" {
		return refusal(reply)
	}
	// Valkey otherwise sends an older format, and aborts at the first hash with a field TTL. Redis answers an error.
	_, err = c.ask("REPLCONF", "version", "9.0.0")
	return err
}

// refusal classifies an unexpected reply.
func refusal(reply string) error {
	text := reply[1:min(len(reply), 200)]
	switch prefix, _, _ := strings.Cut(reply, " "); prefix {
	case "-NOAUTH":
		return ErrCredentials
	case "-NOPERM", "-ERR":
		if !strings.Contains(reply, tooManyClients) {
			return fmt.Errorf("%w (%s)", ErrForbidden, text)
		}
	}
	return fmt.Errorf("the source answers %q", text)
}

func (c *Conn) send(args ...string) error {
	request := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(arg), arg)
	}
	if err := c.conn.SetWriteDeadline(time.Now().Add(silence)); err != nil {
		return err
	}
	_, err := c.conn.Write(request)
	return err
}

func (c *Conn) ask(args ...string) (reply string, err error) {
	if err := c.send(args...); err != nil {
		return "", err
	}
	return c.line()
}

// line returns the next line that is not empty.
func (c *Conn) line() (string, error) {
	for {
		line, err := c.in.ReadSlice('\n')
		if line = bytes.TrimRight(line, "\r\n"); err != nil || len(line) > 0 {
			return string(line), closed(err)
		}
	}
}

func closed(err error) error {
	if errors.Is(err, io.EOF) {
		return errors.New("the source closed the connection")
	}
	return err
}

// Start says where the stream begins.
type Start struct {
	ID     string // of the source's history; it changes when the source is promoted or restarted
	Offset int64  // the number of bytes that precede the stream
	Full   bool   // a snapshot comes first, and replaces all earlier data
}

// Sync asks for the stream that follows an offset of the history id, or for everything if id is empty.
func (c *Conn) Sync(id string, offset int64) (Start, error) {
	request := []string{"PSYNC", id, strconv.FormatInt(offset+1, 10)}
	if id == "" {
		request = []string{"PSYNC", "?", "-1"}
	}
	reply, err := c.ask(request...)
	if err != nil {
		return Start{}, err
	}
	switch words := strings.Split(reply, " "); {
	case words[0] == "+CONTINUE" && id != "":
		if len(words) > 1 {
			id = words[1]
		}
		return Start{ID: id, Offset: offset}, nil
	case words[0] == "+FULLRESYNC" && len(words) == 3:
		if offset, err := strconv.ParseInt(words[2], 10, 64); err == nil && offset >= 0 {
			return Start{ID: words[1], Offset: offset, Full: true}, nil
		}
	}
	return Start{}, refusal(reply)
}

// Snapshot copies the RDB file that follows a full Start. The stream may not begin before the first Ack.
func (c *Conn) Snapshot(w io.Writer) error {
	header, err := c.line()
	if err != nil {
		return err
	}
	if mark, ok := strings.CutPrefix(header, "$EOF:"); ok && len(mark) == markLength {
		return c.copyUntil(w, []byte(mark))
	}
	size, err := strconv.ParseInt(header[1:], 10, 64)
	if header[0] != '$' || err != nil || size < 0 {
		return fmt.Errorf("the source sent %.200q instead of a snapshot", header)
	}
	_, err = io.CopyN(w, c.in, size)
	return closed(err)
}

// copyUntil copies up to the mark, after which the source is silent.
func (c *Conn) copyUntil(w io.Writer, mark []byte) error {
	held := make([]byte, 0, bufferSize+markLength) // begins with the bytes that may be a part of the mark
	for {
		n, err := c.in.Read(held[len(held):cap(held)])
		if err != nil {
			return closed(err)
		}
		held = held[:len(held)+n]
		data := max(0, len(held)-markLength)
		if _, err := w.Write(held[:data]); err != nil {
			return err
		}
		if held = slices.Delete(held, 0, data); bytes.Equal(held, mark) {
			return nil
		}
	}
}

// Read reads the stream of commands.
func (c *Conn) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	return n, closed(err)
}

// Ack tells the source how much of the stream the replica has stored. The source expects that once a second.
func (c *Conn) Ack(offset int64) error {
	return c.send("REPLCONF", "ACK", strconv.FormatInt(offset, 10))
}
