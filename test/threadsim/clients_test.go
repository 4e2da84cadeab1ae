package threadsim

import (
	"fmt"
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const registers = 16

// clients write and read registers, and race for locks, through any node.
type clients struct {
	w       *world
	token   uint64
	waiting map[uint64]func(wire.Result)

	written [registers]register
	holders map[string]int // by lock
	acked   int
}

// register is a key whose only writer sets it to ever higher numbers.
type register struct {
	sent, acked int
	// busy is also set for good by a write with an unknown outcome, which might otherwise overtake the next.
	busy bool
}

func newClients(w *world) clients {
	return clients{w: w, waiting: map[uint64]func(wire.Result){}, holders: map[string]int{}}
}

// send gives a command to the executor of its key, on a node that stays.
func (c *clients) send(then func(wire.Result), command, key string, args ...string) {
	n := pick(c.w.rand, c.w.running())
	for x, _ := c.w.latest.Member(n.ID); x.ID == 0 || x.State != ring.Staying; x, _ = c.w.latest.Member(n.ID) {
		n = pick(c.w.rand, c.w.running())
	}
	op := wire.Op{Code: types.Named(command), Key: []byte(key)}
	for _, arg := range args {
		op.Args = append(op.Args, []byte(arg))
	}
	c.token++
	token, x := c.token, n.executorOf(ring.SlotOf(op.Key))
	c.waiting[token] = then
	x.post(0, func() { x.Exec(c.w.now, token, []wire.Op{op}) })
}

func (c *clients) answer(token uint64, _ int, r wire.Result) {
	then := c.waiting[token]
	if then == nil {
		c.w.fail("a command is answered twice")
		return
	}
	delete(c.waiting, token)
	then(r)
}

func (c *clients) act() {
	switch x := c.w.rand.IntN(10); {
	case x < 2:
		c.write(c.w.rand.IntN(registers))
	case x < 5:
		c.read(c.w.rand.IntN(registers), false)
	case x < 7:
		c.lock(fmt.Sprint("lock", c.w.now/100))
	}
}

func (c *clients) write(i int) {
	r := &c.written[i]
	if r.busy {
		return
	}
	r.busy = true
	r.sent++
	c.send(func(result wire.Result) {
		r.busy = result.Status == wire.Uncertain
		if result.Status == wire.OK {
			r.acked = r.sent
			c.acked++
		}
	}, "set", fmt.Sprint("key", i), strconv.Itoa(r.sent))
}

// read checks that a register has at least the last value that was acknowledged before.
func (c *clients) read(i int, mustSucceed bool) {
	least := c.written[i].acked
	c.send(func(result wire.Result) {
		value, _ := strconv.Atoi(string(result.Value)) // a missing key is 0
		if result.Status == wire.OK && value < least || result.Status != wire.OK && mustSucceed {
			c.w.fail("key%d was set to %d, and a read finds %q, with status %d", i, least, result.Value, result.Status)
		}
	}, "get", fmt.Sprint("key", i))
}

func (c *clients) lock(name string) {
	c.send(func(result wire.Result) {
		if result.Status == wire.OK && result.Int == 1 {
			c.holders[name]++
		}
		if c.holders[name] > 1 {
			c.w.fail("%s has two holders", name)
		}
	}, "setnx", name, "1")
}
