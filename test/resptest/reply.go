package resptest

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Reply is one reply, of RESP2 or RESP3, with all that is in it.
type Reply struct {
	Kind  byte   // Redis's type byte
	Text  string // of what has no items
	Null  bool
	Items []Reply
}

// Read reads a whole reply, or a request. It accepts only the canonical encoding, so Wire returns the bytes that it has
// read. The error is io.EOF only if the input ends before the first byte.
func Read(r *bufio.Reader) (Reply, error) {
	if _, err := r.Peek(1); err != nil {
		return Reply{}, err
	}
	reply, err := read(r)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return reply, err
}

func read(r *bufio.Reader) (Reply, error) {
	line, err := r.ReadString('\n')
	if err != nil {
		return Reply{}, err
	}
	text, ended := strings.CutSuffix(line[1:], "\r\n")
	out := Reply{Kind: line[0]}
	if ended && strings.IndexByte(lineKinds, out.Kind) >= 0 {
		out.Text = text
		return out, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < -1 || n > maxLength || strconv.Itoa(n) != text || !out.isBulk() && !out.isAggregate() {
		return out, fmt.Errorf("not a reply: %q", line)
	}
	switch {
	case n < 0:
		out.Null = true
		return out, nil
	case out.isBulk():
		out.Text, err = readBulk(r, n)
		return out, err
	case out.Kind == '%':
		n *= 2
	}
	out.Items = []Reply{}
	for range n {
		item, err := read(r)
		if err != nil {
			return out, err
		}
		out.Items = append(out.Items, item)
	}
	return out, nil
}

func readBulk(r *bufio.Reader, n int) (string, error) {
	b := make([]byte, n+2)
	if _, err := io.ReadFull(r, b); err != nil {
		return "", err
	}
	if string(b[n:]) != "\r\n" {
		return "", fmt.Errorf("a string of %d bytes is followed by %q", n, b[n:])
	}
	return string(b[:n]), nil
}

const (
	lineKinds = "+-:,#_(" // the types whose value is the rest of their line
	maxLength = 1 << 30   // keeps a corrupt length from exhausting the memory
)

func (r Reply) isBulk() bool      { return strings.IndexByte("$=!", r.Kind) >= 0 }
func (r Reply) isAggregate() bool { return strings.IndexByte("*~%>", r.Kind) >= 0 }

// Wire returns the encoding of the reply.
func (r Reply) Wire() string { return string(r.appendTo(nil)) }

func (r Reply) appendTo(b []byte) []byte {
	switch {
	case r.Null:
		return fmt.Appendf(b, "%c-1\r\n", r.Kind)
	case r.isBulk():
		return fmt.Appendf(b, "%c%d\r\n%s\r\n", r.Kind, len(r.Text), r.Text)
	case !r.isAggregate():
		return fmt.Appendf(b, "%c%s\r\n", r.Kind, r.Text)
	}
	n := len(r.Items)
	if r.Kind == '%' {
		n /= 2
	}
	b = fmt.Appendf(b, "%c%d\r\n", r.Kind, n)
	for _, item := range r.Items {
		b = item.appendTo(b)
	}
	return b
}

// Normalized sorts, at every depth, what has no order in RESP3: sets and maps.
func (r Reply) Normalized() Reply {
	r.Items = slices.Clone(r.Items)
	for i, item := range r.Items {
		r.Items[i] = item.Normalized()
	}
	switch r.Kind {
	case '~':
		return r.Sorted(1)
	case '%':
		return r.Sorted(2)
	}
	return r
}

// Failed reports whether the reply is an error.
func (r Reply) Failed() bool { return r.Kind == '-' || r.Kind == '!' }

// String shows the reply with its types, on one line.
func (r Reply) String() string {
	if r.Null {
		return string(r.Kind) + "nil"
	}
	switch r.Kind {
	case '*', '~', '%', '>':
		var items []string
		for _, item := range r.Items {
			items = append(items, item.String())
		}
		return string(r.Kind) + "[" + strings.Join(items, " ") + "]"
	case '$', '=':
		return string(r.Kind) + strconv.Quote(r.Text)
	}
	return string(r.Kind) + r.Text
}

// Sorted sorts a reply's items, n at a time: some replies have no order.
func (r Reply) Sorted(n int) Reply {
	if len(r.Items)%n != 0 {
		return r
	}
	groups := slices.Collect(slices.Chunk(slices.Clone(r.Items), n))
	slices.SortFunc(groups, func(a, b []Reply) int {
		return strings.Compare(Reply{Kind: '*', Items: a}.String(), Reply{Kind: '*', Items: b}.String())
	})
	r.Items = slices.Concat(groups...)
	return r
}
