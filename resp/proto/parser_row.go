package proto

import "bytes"

// RowRequest is an incomplete VRESTORE whose saved row is arriving. A row is a whole key, so it can be larger than any
// other argument.
type RowRequest struct {
	Name, Key []byte // they point into the parser's buffer
	Bytes     int    // of a buffer that holds the whole command
}

// AwaitedRow returns the incomplete command if the parser is within its saved row.
func (p *Parser) AwaitedRow() (_ RowRequest, ok bool) {
	if p.bulk < 0 || !p.isAtRow() {
		return RowRequest{}, false
	}
	name, key := p.args[len(p.args)-2], p.args[len(p.args)-1]
	size := p.pos - p.start + p.bulk + 2 + InitialBuffer
	return RowRequest{Name: p.buf[name.from:name.to], Key: p.buf[key.from:key.to], Bytes: size}, true
}

// isAtRow reports whether the next argument is the row of VRESTORE key row.
func (p *Parser) isAtRow() bool {
	read := p.args[p.CompleteArgs():]
	return p.left > 0 && len(read) == 2 && bytes.EqualFold(p.buf[read[0].from:read[0].to], []byte("vrestore"))
}
