package types

import "math"

// claimOptions holds the options that XCLAIM and XAUTOCLAIM apply to each entry that they claim.
type claimOptions struct {
	g      *group
	to     []byte // consumer
	idle   int64  // minimum ms since the last delivery
	at     int64  // delivery time to record, unix ms
	times  int64  // delivery count to set; readUnknown: keep it, adding one unless justID is set
	justID bool

	known bool // the consumer's seen time was updated
	reply []byte
	taken int
}

// take claims the entries found for one ID and reports whether it did. is says whether the ID was pending.
func (t *claimOptions) take(p pending, is bool, found []entry) bool {
	if is && t.idle != 0 && t.g.s.call.Wall()-p.at < t.idle {
		return false
	}
	if !t.known {
		t.g.touch(t.to, true)
		t.known = true
	}
	p.consumer, p.at = t.to, t.at
	switch {
	case t.times >= 0:
		p.times = t.times
	case !t.justID:
		p.times++
	}
	t.g.assign(p)
	if t.justID {
		t.reply = appendBulk(t.reply, p.id.text())
		t.taken++
		return true
	}
	for _, x := range found {
		t.reply = appendEntry(t.reply, x)
		t.taken++
	}
	return true
}

func (t *claimOptions) answer(b []byte) []byte { return append(appendArray(b, t.taken), t.reply...) }

// streamClaim is XCLAIM key group consumer min-idle id ... [IDLE ms | TIME unix-ms] [RETRYCOUNT n] [FORCE] [JUSTID]
// [LASTID id].
func streamClaim(c *Call) {
	g, ok := c.neededGroup()
	if !ok {
		return
	}
	t := claimOptions{g: g, to: c.Args[1], at: -1, times: readUnknown}
	if t.idle, ok = ParseInt(c.Args[2]); !ok {
		c.fail("ERR Invalid min-idle-time argument for XCLAIM")
		return
	}
	t.idle = max(0, t.idle)
	args := c.Args[3:]
	var ids []streamID
	for ; len(args) > 0; args = args[1:] {
		id, ok := parseStreamID(args[0], 0)
		if !ok {
			break
		}
		ids = append(ids, id)
	}
	last, force := streamID{}, false
	for ; len(args) > 0; args = args[1:] {
		number := func(to *int64, name string) bool {
			args = args[1:]
			if *to, ok = ParseInt(args[0]); !ok {
				c.fail("ERR Invalid " + name + " option argument for XCLAIM")
			}
			return ok
		}
		switch more := len(args) > 1; {
		case Is(args[0], "force"):
			force = true
		case Is(args[0], "justid"):
			t.justID = true
		case more && Is(args[0], "idle"):
			if !number(&t.at, "IDLE") {
				return
			}
			t.at = c.Wall() - t.at
		case more && Is(args[0], "time"):
			if !number(&t.at, "TIME") {
				return
			}
		case more && Is(args[0], "retrycount"):
			if !number(&t.times, "RETRYCOUNT") {
				return
			}
		case more && Is(args[0], "lastid"):
			if last, ok = parseStreamID(args[1], 0); !ok {
				c.fail(errStreamID)
				return
			}
			args = args[1:]
		default:
			c.fail("ERR Unrecognized XCLAIM option '" + string(args[0]) + "'")
			return
		}
	}
	if t.at < 0 || t.at > c.Wall() {
		t.at = c.Wall()
	}
	if !t.justID && len(ids) > 1 && claimTooLarge(g.s, ids) {
		c.fail(ErrReplyTooLarge)
		return
	}
	if last.compare(g.last) > 0 {
		g.last = last
		g.skip(last)
		g.keep()
	}
	for _, id := range ids {
		p, is := g.find(id)
		found := g.s.find(id)
		switch {
		case len(found) == 0:
			g.release(id)
		case is || force:
			p.id = id
			if !is {
				p.times = 1
			}
			t.take(p, is, found)
		}
	}
	t.keep()
	c.tree(t.answer(nil))
}

// claimTooLarge reports whether the entries with these ids, which may repeat, exceed MaxReply.
func claimTooLarge(s *stream, ids []streamID) bool {
	size := 0
	for _, id := range ids {
		size += entriesSize(s.find(id)...)
		if size > MaxReply {
			return true
		}
	}
	return false
}

// keep writes the claimed entries.
func (t *claimOptions) keep() {
	if t.known {
		t.g.keep()
	} else {
		t.g.polled(t.to)
	}
	t.g.s.close()
}

// claimTries is how many pending entries XAUTOCLAIM examines for each one that it may return.
const claimTries = 10

// streamAutoClaim is XAUTOCLAIM key group consumer min-idle start [COUNT n] [JUSTID].
func streamAutoClaim(c *Call) {
	t := claimOptions{to: c.Args[1], at: c.Wall(), times: readUnknown}
	var ok bool
	if t.idle, ok = ParseInt(c.Args[2]); !ok {
		c.fail("ERR Invalid min-idle-time argument for XAUTOCLAIM")
		return
	}
	t.idle = max(0, t.idle)
	from, errText := streamBound(c.Args[3], 0)
	if errText != "" {
		c.fail(errText)
		return
	}
	count := int64(100)
	for args := c.Args[4:]; len(args) > 0; args = args[1:] {
		switch {
		case Is(args[0], "count") && len(args) > 1:
			if count, ok = ParseInt(args[1]); !ok || count < 1 || count > math.MaxInt64/16 {
				c.fail("ERR COUNT must be > 0")
				return
			}
			args = args[1:]
		case Is(args[0], "justid"):
			t.justID = true
		default:
			c.fail(errSyntax)
			return
		}
	}
	if t.g, ok = c.neededGroup(); !ok {
		return
	}
	var list []pending
	tries, next := count*claimTries, streamID{}
	for p := range t.g.pending(from, lastStreamID) {
		if int64(len(list)) == tries {
			next = p.id
			break
		}
		list = append(list, p)
	}
	var gone [][]byte
	for _, p := range list {
		if count == 0 {
			next = p.id
			break
		}
		found := t.g.s.find(p.id)
		if len(found) == 0 {
			t.g.release(p.id)
			gone = append(gone, p.id.text())
			count--
		} else if t.take(p, true, found) {
			count--
		}
	}
	t.keep()
	b := t.answer(appendBulk(appendArray(nil, 3), next.text()))
	b = appendArray(b, len(gone))
	for _, id := range gone {
		b = appendBulk(b, id)
	}
	c.tree(b)
}
