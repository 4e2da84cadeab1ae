package proto

import (
	"bytes"
	"slices"
)

// span is a range of the buffer.
type span struct{ from, to uint32 }

// Parser finds the commands in a buffer that grows at its end. It resumes where it stopped, so it examines each byte a
// bounded number of times, and its result does not depend on how the input was fragmented.
//
// The zero value is ready to use. Read into Space, call Advance and Parse, and once Ready, call Take and then Drop.
type Parser struct {
	buf   []byte
	pos   int // buf[:pos] is parsed
	scan  int // buf[pos:scan] contains no line end
	start int // where the incomplete command begins
	left  int // arguments that the incomplete command still lacks; 0 if there is no such command
	bulk  int // length of the argument being read; -1 if not known yet

	args  []span   // of the complete commands, then of the incomplete one
	ends  []int    // ends[i] is where the arguments of command i end in args
	taken [][]byte // the arguments of the last Pipeline; reused
	err   string   // the protocol error that ended parsing

	pooled    *buffers // the pool entry that the slices came from
	size      int      // bytes of the next buffer; 0 means InitialBuffer
	underused int      // consecutive pipelines that used at most a quarter of the buffer
}

// Pipeline is a sequence of complete commands, possibly followed by a protocol error. The arguments point into the
// parser's buffer and are valid until Drop.
type Pipeline struct {
	Err       string // "" if there is no protocol error
	Used, Cap int    // of the parser's buffer, in bytes

	args [][]byte
	ends []int
}

// Len returns the number of commands.
func (p *Pipeline) Len() int { return len(p.ends) }

// Command returns the arguments of command i, beginning with its name.
func (p *Pipeline) Command(i int) [][]byte {
	from := 0
	if i > 0 {
		from = p.ends[i-1]
	}
	return p.args[from:p.ends[i]:p.ends[i]]
}

// Ready reports whether there is a complete command or a protocol error.
func (p *Parser) Ready() bool { return len(p.ends) > 0 || p.err != "" }

// Fail ends parsing with a protocol error.
func (p *Parser) Fail(errText string) { p.err = errText }

// MissingArgs returns how many arguments the incomplete command still lacks.
func (p *Parser) MissingArgs() int { return p.left }

// Take returns the complete commands.
func (p *Parser) Take() Pipeline {
	n := p.CompleteArgs()
	if cap(p.taken) < n || cap(p.taken) > 2*PipelineArgs && n < PipelineArgs {
		p.taken = make([][]byte, 0, max(n, 16))
	}
	p.taken = p.taken[:0]
	for _, s := range p.args[:n] {
		p.taken = append(p.taken, p.buf[s.from:s.to:s.to])
	}
	return Pipeline{Err: p.err, Used: len(p.buf), Cap: cap(p.buf), args: p.taken, ends: p.ends}
}

// Parse finds complete commands until the input ends, the pipeline is full, or there is a protocol error.
func (p *Parser) Parse(l Limits) {
	limit := pipelineCommands
	if l.NoAuth {
		limit = 1
	}
	for p.err == "" && len(p.ends) < limit && (p.left > 0 || len(p.args) < PipelineArgs) {
		if p.left > 0 {
			if !p.argument(l) {
				return
			}
			continue
		}
		p.start = p.pos
		if p.pos == len(p.buf) {
			return
		}
		more := false
		if p.buf[p.pos] == '*' {
			if !l.NoAuth && p.fastCommand() {
				continue
			}
			more = p.multibulk(l)
		} else {
			more = p.inline()
		}
		if !more {
			return
		}
	}
}

// line finds the end of the line that begins at pos. ok is false until it has arrived, and tooLong is set once the line
// exceeds MaxLine.
func (p *Parser) line(end byte) (at int, ok, tooLong bool) {
	window := p.buf[:min(len(p.buf), p.pos+MaxLine+1)]
	from := max(p.scan, p.pos)
	if i := bytes.IndexByte(window[from:], end); i >= 0 {
		return from + i, true, false
	}
	p.scan = len(window)
	return 0, false, len(window) == p.pos+MaxLine+1
}

// lengthLine finds the CR of a "*n\r\n" or "$n\r\n" line. As in Redis, the byte after the CR is not checked.
func (p *Parser) lengthLine(tooLong string) (at int, ok bool) {
	for at := p.pos; at < min(len(p.buf)-1, p.pos+8); at++ { // faster than a search for the usual short line
		if p.buf[at] == '\r' {
			return at, true
		}
	}
	at, ok, long := p.line('\r')
	if long {
		p.err = tooLong
		return 0, false
	}
	if ok && at+1 >= len(p.buf) {
		p.scan = at
		return 0, false
	}
	return at, ok
}

// multibulk reads "*n\r\n". A count below 1 is skipped without an error.
func (p *Parser) multibulk(l Limits) bool {
	at, ok := p.lengthLine(ErrMultibulkLine)
	if !ok {
		return false
	}
	n, ok := parseLength(p.buf[p.pos+1 : at])
	switch {
	case !ok || n > MaxArgs:
		p.err = ErrMultibulkLength
		return false
	case n > MaxArgsNoAuth && l.NoAuth:
		p.err = ErrMultibulkNoAuth
		return false
	}
	p.pos = at + 2
	if n > 0 {
		p.left, p.bulk = int(n), -1
	}
	return true
}

// argument reads one "$n\r\n...\r\n" of the incomplete command.
func (p *Parser) argument(l Limits) bool {
	if p.bulk < 0 && !p.bulkLength(l) {
		return false
	}
	if len(p.buf)-p.pos < p.bulk+2 {
		return false
	}
	if len(p.args) == cap(p.args) { // append would leave much garbage at a million arguments
		p.args = slices.Grow(p.args, min(p.left, max(16, len(p.args))))
	}
	p.args = append(p.args, span{uint32(p.pos), uint32(p.pos + p.bulk)})
	p.pos += p.bulk + 2
	p.bulk = -1
	p.left--
	if p.left == 0 {
		p.ends = append(p.ends, len(p.args))
		p.start = p.pos
	}
	return true
}

func (p *Parser) bulkLength(l Limits) bool {
	at, ok := p.lengthLine(ErrBulkLine)
	if !ok {
		return false
	}
	if ch := p.buf[p.pos]; ch != '$' {
		p.err = "expected '$', got '" + string([]byte{ch}) + "'"
		return false
	}
	n, ok := parseLength(p.buf[p.pos+1 : at])
	switch {
	case !ok || n < 0 || n > l.MaxBulk && !l.NoAuth && (n > l.MaxRow || !p.isAtRow()):
		p.err = ErrBulkLength
		return false
	case n > MaxBulkNoAuth && l.NoAuth:
		p.err = ErrBulkNoAuth
		return false
	}
	p.pos, p.bulk = at+2, int(n)
	return true
}

// parseLength reads a decimal number exactly as Redis does: no sign but '-', no leading zero, no blank, no overflow.
func parseLength(b []byte) (int64, bool) {
	neg := len(b) > 0 && b[0] == '-'
	if neg {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 18 { // 18 digits cannot overflow, and no legal length has more
		return 0, false
	}
	if b[0] == '0' {
		return 0, len(b) == 1 && !neg
	}
	n := int64(0)
	for _, ch := range b {
		if ch < '0' || ch > '9' {
			return 0, false
		}
		n = n*10 + int64(ch-'0')
	}
	if neg {
		n = -n
	}
	return n, true
}

// CompleteArgs returns the number of arguments of all complete commands.
func (p *Parser) CompleteArgs() int {
	if len(p.ends) == 0 {
		return 0
	}
	return p.ends[len(p.ends)-1]
}

// Drop discards the complete commands and keeps the incomplete one.
func (p *Parser) Drop() {
	if len(p.ends) == 0 {
		return
	}
	n := copy(p.args, p.args[p.CompleteArgs():])
	p.args, p.ends = p.args[:n], p.ends[:0]
	if cap(p.args) > 4*PipelineArgs && n < PipelineArgs {
		p.args = append([]span(nil), p.args...)
	}
}
