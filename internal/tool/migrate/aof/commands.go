package aof

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
)

const (
	bufferSize  = 64 << 10 // also the longest annotation
	maxArgument = 512 << 20
	maxCommand  = 1 << 30 // Redis's default limit for a client's input
	argOverhead = 24      // the memory of an argument besides its bytes
)

// errTorn means that the file ends within a command.
var errTorn = errors.New("the file is truncated: it ends within a command")

// Each calls fn for every command between two offsets of a file, with the offset at which the command ends. fn may keep
// args. Each stops at an error from fn, and returns it.
func Each(in io.ReaderAt, from, to int64, fn func(args [][]byte, end int64) error) error {
	r := reader{in: bufio.NewReaderSize(io.NewSectionReader(in, from, to-from), bufferSize), offset: from, end: to}
	for r.offset < to {
		start := r.offset
		args, err := r.command()
		if err != nil {
			return fmt.Errorf("at offset %d: %w", start, err)
		}
		if args != nil {
			if err := fn(args, r.offset); err != nil {
				return err
			}
		}
	}
	return nil
}

// CompleteEnd returns the offset after the last complete command that is not part of an unfinished transaction. A crash
// of the server may leave a torn tail after it, whose writes were never acknowledged.
func CompleteEnd(in io.ReaderAt, from, to int64) (end int64, err error) {
	end, inTransaction := from, false
	err = Each(in, from, to, func(args [][]byte, after int64) error {
		inTransaction = bytes.EqualFold(args[0], []byte("multi")) ||
			inTransaction && !bytes.EqualFold(args[0], []byte("exec"))
		if !inTransaction {
			end = after
		}
		return nil
	})
	switch {
	case errors.Is(err, errTorn):
		return end, nil
	case err == nil && !inTransaction:
		return to, nil // annotations may follow the last command
	}
	return end, err
}

type reader struct {
	in          *bufio.Reader
	offset, end int64
}

// command returns the next command, or nil for an annotation such as "#TS:1700000000".
func (r *reader) command() (args [][]byte, err error) {
	if next, _ := r.in.Peek(1); string(next) == "#" {
		_, err := r.line()
		return nil, err
	}
	count, err := r.number('*', 1, maxCommand/argOverhead)
	for room := int64(maxCommand); count > 0 && err == nil; count-- {
		var arg []byte
		arg, err = r.argument(min(maxArgument, room))
		args, room = append(args, arg), room-argOverhead-int64(len(arg))
	}
	return args, err
}

func (r *reader) argument(most int64) ([]byte, error) {
	size, err := r.number('$', 0, most)
	if err != nil {
		return nil, err
	}
	if size+2 > r.end-r.offset {
		return nil, errTorn
	}
	b := make([]byte, size+2)
	if _, err := io.ReadFull(r.in, b); err != nil {
		return nil, err
	}
	r.offset += size + 2
	if string(b[size:]) != "\r\n" {
		return nil, errors.New("the file is corrupt: an argument is longer than its length says")
	}
	return b[:size:size], nil
}

// number reads a line such as "*3" or "$5".
func (r *reader) number(prefix byte, least, most int64) (int64, error) {
	if next, _ := r.in.Peek(min(16, max(1, r.in.Buffered()))); len(next) > 0 && next[0] != prefix {
		return 0, fmt.Errorf("the file is corrupt, or neither an RDB nor an append-only file: expected %q, found %q",
			prefix, next)
	}
	line, err := r.line()
	if err != nil {
		return 0, err
	}
	digits, ok := bytes.CutSuffix(line[1:], []byte("\r\n"))
	n, err := strconv.ParseInt(string(digits), 10, 64)
	if !ok || err != nil || n < least || n > most {
		return 0, fmt.Errorf("the file is corrupt: %.30q is not a valid length", line)
	}
	return n, nil
}

func (r *reader) line() ([]byte, error) {
	line, err := r.in.ReadSlice('\n')
	r.offset += int64(len(line))
	switch err {
	case io.EOF:
		return nil, errTorn
	case bufio.ErrBufferFull:
		return nil, errors.New("the file is corrupt: a line does not end")
	}
	return line, err
}
