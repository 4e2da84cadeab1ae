package psync

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"shoal/internal/types"
)

const (
	maxCommand = 1 << 30 // Redis's client-query-buffer-limit
	maxLine    = 24      // of a line that announces a length
)

var errMalformed = errors.New("it is not a command of at most 1 GiB")

// Commands splits a stream into commands.
type Commands struct {
	r      io.Reader
	offset int64
	buf    []byte // read and not yet returned; its memory is never reused
}

// NewCommands reads a stream that begins at an offset. r may have more to read after it has returned io.EOF.
func NewCommands(r io.Reader, offset int64) *Commands { return &Commands{r: r, offset: offset} }

// Next returns the next command, which the caller may keep, and the offset at which it ends. It returns io.EOF while
// the command is incomplete.
func (c *Commands) Next() (args [][]byte, end int64, err error) {
	for {
		args, n, err := parse(c.buf)
		if err != nil || n == 0 && len(c.buf) >= maxCommand {
			return nil, 0, fmt.Errorf("the replication stream is invalid at offset %d: %w", c.offset, errMalformed)
		}
		if n > 0 {
			c.buf, c.offset = c.buf[n:], c.offset+int64(n)
			return args, c.offset, nil
		}
		if len(c.buf) == cap(c.buf) {
			c.buf = append(make([]byte, 0, max(bufferSize, 2*len(c.buf))), c.buf...)
		}
		n, err = io.ReadFull(c.r, c.buf[len(c.buf):cap(c.buf)])
		c.buf = c.buf[:len(c.buf)+n]
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, 0, err
		}
	}
}

// parse returns the first command of b and its length, which is 0 if it is incomplete.
func parse(b []byte) (args [][]byte, n int, err error) {
	count, n, err := length(b, '*')
	if n == 0 {
		return nil, 0, err
	}
	if count == 0 {
		return nil, 0, errMalformed
	}
	args = make([][]byte, 0, min(count, 64))
	for range count {
		size, header, err := length(b[n:], '$')
		end := n + header + size
		if header == 0 || len(b) < end+2 {
			return nil, 0, err
		}
		if string(b[end:end+2]) != "\r\n" {
			return nil, 0, errMalformed
		}
		args, n = append(args, b[n+header:end:end]), end+2
	}
	return args, n, nil
}

// length parses a line such as "$5", and returns its size too, which is 0 if it is incomplete or malformed.
func length(b []byte, kind byte) (value, size int, err error) {
	line, _, complete := bytes.Cut(b[:min(len(b), maxLine)], []byte("\r\n"))
	if !complete && len(b) < maxLine {
		return 0, 0, nil
	}
	if b[0] != kind {
		return 0, 0, errMalformed
	}
	n, ok := types.ParseInt(line[1:])
	if !ok || n < 0 || n > maxCommand {
		return 0, 0, errMalformed
	}
	return int(n), len(line) + 2, nil
}
