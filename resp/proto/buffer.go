package proto

import (
	"sync"

	"shoal/internal/causal"
)

// Sizes of the parser's buffer, in bytes.
const (
	InitialBuffer = 4 << 10  // for a new connection
	PooledBuffer  = 64 << 10 // the largest that is kept between pipelines; a longer pipeline is read in pieces
	MaxBuffer     = 1 << 31  // so that a span fits in 32 bits
)

// shrinkAfter is the number of consecutive pipelines that must underuse a buffer before it shrinks.
const shrinkAfter = 64

// buffers is the memory of a Parser while it is in a pool.
type buffers struct {
	buf   []byte
	args  []span
	ends  []int
	taken [][]byte
}

var pools [3]sync.Pool

// poolOf returns the pool for buffers of a size, or nil if that size is not pooled.
func poolOf(size int) *sync.Pool {
	switch size {
	case InitialBuffer:
		return &pools[0]
	case 4 * InitialBuffer:
		return &pools[1]
	case PooledBuffer:
		return &pools[2]
	}
	return nil
}

// Space returns the free end of the buffer, to read into. It acquires a buffer if the parser has none.
func (p *Parser) Space() []byte {
	if p.buf == nil {
		p.acquire()
	}
	return p.buf[len(p.buf):cap(p.buf)]
}

// Advance adds the first n bytes of Space to the input.
func (p *Parser) Advance(n int) { p.buf = p.buf[:len(p.buf)+n] }

// Buffered returns how many bytes of an incomplete command have arrived.
func (p *Parser) Buffered() int { return len(p.buf) - p.start }

// Cap returns the size of the buffer.
func (p *Parser) Cap() int { return cap(p.buf) }

// Full reports whether the buffer has no free space at its end.
func (p *Parser) Full() bool { return len(p.buf) == cap(p.buf) }

// MostlyConsumed reports whether at least half of the buffer holds commands that were dropped.
func (p *Parser) MostlyConsumed() bool { return p.start >= cap(p.buf)/2 }

// Memory returns the bytes that the parser holds.
func (p *Parser) Memory() int {
	const spanBytes, sliceBytes = 8, 24
	return cap(p.buf) + spanBytes*cap(p.args) + sliceBytes*cap(p.taken)
}

func (p *Parser) acquire() {
	size := max(p.size, InitialBuffer)
	var b *buffers
	if pool := poolOf(size); pool != nil {
		b, _ = pool.Get().(*buffers)
	}
	if b == nil {
		b = &buffers{buf: make([]byte, 0, size)}
	}
	p.pooled, p.buf, p.args, p.ends, p.taken = b, b.buf, b.args, b.ends, b.taken
}

// Release returns the parser's memory to its pool, unless it holds a command or a part of one. It reports whether it
// released any.
func (p *Parser) Release() bool {
	if p.buf == nil || p.Buffered() > 0 || len(p.ends) > 0 || p.left > 0 {
		return false
	}
	if pool := poolOf(cap(p.buf)); pool != nil && cap(p.args) <= PipelineArgs && cap(p.taken) <= PipelineArgs {
		*p.pooled = buffers{p.buf[:0], p.args[:0], p.ends[:0], p.taken[:0]}
		pool.Put(p.pooled)
	}
	p.pooled, p.buf, p.args, p.ends, p.taken = nil, nil, nil, nil, nil
	p.pos, p.scan, p.start = 0, 0, 0
	return true
}

// Recycle prepares a buffer whose commands were all dropped for the next request. The next buffer is larger if the last
// read filled this one and mayGrow is set, and smaller if this one has been underused for a while. Recycle reports
// whether it released the buffer in order to change its size.
func (p *Parser) Recycle(mayGrow bool) (released bool) {
	used, size := len(p.buf), cap(p.buf)
	if size == 0 {
		return false
	}
	p.underused++
	if used > size/4 {
		p.underused = 0
	} else if p.underused >= shrinkAfter {
		p.underused, size = 0, max(InitialBuffer, size/4)
	}
	if used == size && mayGrow {
		size *= 4
	}
	if p.size = min(max(size, InitialBuffer), PooledBuffer); p.size != cap(p.buf) {
		return p.Release()
	}
	p.compact(p.buf)
	return false
}

// NextSize returns the size to which a full buffer should grow: about twice what has arrived, whatever length the
// client has announced.
func (p *Parser) NextSize() int {
	held, size := p.Buffered(), 2*cap(p.buf)
	if p.left > 0 && p.bulk >= 0 {
		// Stop shortly after the end of the current argument, unless that is a small step. Small steps would be
		// repeated for every short argument, and each step copies the whole buffer.
		need := p.pos - p.start + p.bulk + 2 + InitialBuffer
		if need > held+held/8 && need <= size+PooledBuffer {
			return need
		}
	}
	return size
}

// Resize moves the incomplete command to the front of a buffer of the given size. Call it only after Drop.
func (p *Parser) Resize(size int) {
	into := p.buf
	if size != cap(into) {
		clear(p.taken[:cap(p.taken)]) // they would keep the old buffer alive
		into = make([]byte, 0, size)
	}
	p.compact(into)
}

// compact moves the incomplete command to the front of into, which becomes the buffer.
func (p *Parser) compact(into []byte) {
	by := p.start
	held := p.buf[by:]
	p.buf = into[:len(held)]
	causal.CopyBytes(p.buf, held)
	p.pos -= by
	p.scan = max(0, p.scan-by)
	p.start = 0
	for i := range p.args {
		p.args[i].from -= uint32(by)
		p.args[i].to -= uint32(by)
	}
}
