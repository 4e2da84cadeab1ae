package wire

import (
	"encoding/binary"

	"shoal/internal/types"
)

// The bits of an encoded operation's flags.
const (
	opReadOne = 1 << iota
	opLocked  // Lock follows the arguments
	opUnlock
	opNoTouch  // earlier releases ignore it
	opImporter // likewise; they are not members during an import

	opSideShift = 5 // two bits; unless they are 0, Attempt comes last

	opAtHome = 1 << 7 // only with sites, which need feature level 4
)

func (op *Op) append(b []byte) []byte {
	flags := byte(op.Side) << opSideShift
	if op.ReadOne {
		flags |= opReadOne
	}
	if op.NoTouch {
		flags |= opNoTouch
	}
	if op.Importer {
		flags |= opImporter
	}
	if op.AtHome {
		flags |= opAtHome
	}
	if op.Lock != 0 {
		flags |= opLocked
		if op.Unlock {
			flags |= opUnlock
		}
	}
	b = append(binary.BigEndian.AppendUint16(b, uint16(op.Code)), flags)
	b = binary.BigEndian.AppendUint16(b, uint16(op.Partition))
	b = binary.BigEndian.AppendUint16(b, uint16(op.Slot))
	b = appendBytes(b, op.Key)
	b = binary.AppendUvarint(b, uint64(len(op.Args)))
	for _, arg := range op.Args {
		b = appendBytes(b, arg)
	}
	if op.Lock != 0 {
		b = binary.BigEndian.AppendUint64(b, op.Lock)
	}
	if op.Side != AnySide {
		b = binary.BigEndian.AppendUint32(b, op.Attempt)
	}
	return b
}

// op reads an operation. An unknown code is not a decoding error; the coordinator rejects it.
func (r *reader) op(op *Op) {
	op.Code = types.Code(r.uint16())
	flags := r.byte()
	op.ReadOne, op.NoTouch, op.Importer = flags&opReadOne != 0, flags&opNoTouch != 0, flags&opImporter != 0
	op.AtHome = flags&opAtHome != 0
	op.Side, op.Partition, op.Slot = Side(flags>>opSideShift&3), r.partition(), r.slot()
	op.Key = r.bytes()
	n := r.count(1)
	args := r.newArgs(n)
	for i := range args {
		args[i] = r.bytes()
	}
	op.Args = args
	if flags&opLocked != 0 {
		op.Lock = r.uint64()
		op.Unlock = op.Lock != 0 && flags&opUnlock != 0
	}
	op.Attempt = 0
	if op.Side != AnySide {
		op.Attempt = r.uint32()
	}
}

// Append encodes a command's reply, even an error reply, as a reply, and any other failure as its status.
func (x *Result) Append(b []byte) []byte {
	if x.Status != OK && x.Form != types.Error {
		return appendBytes(append(b, byte(x.Status), x.Reached, x.Wanted), []byte(x.Err))
	}
	reply := types.Reply{Form: x.Form, Int: x.Int, Value: x.Value, Err: x.Err}
	return reply.Append(append(b, byte(OK), x.Reached, x.Wanted))
}

// Decode reads the result at the front of b, which it then aliases, and returns the rest.
func (x *Result) Decode(b []byte) (rest []byte, err error) {
	r := reader{b: b}
	*x = Result{}
	r.result(x)
	return r.b, r.err
}

func (r *reader) result(x *Result) {
	x.Status, x.Reached, x.Wanted = Status(r.byte()), r.byte(), r.byte()
	switch {
	case x.Status > Failed:
		r.fail("unknown status %d", x.Status)
	case x.Status != OK:
		x.Err = string(r.bytes())
	default:
		reply, rest, ok := types.DecodeReply(r.b)
		r.b = rest
		if !ok {
			r.fail("bad reply")
		}
		reached, wanted := x.Reached, x.Wanted
		*x = Reply(reply)
		x.Reached, x.Wanted = reached, wanted
	}
}
