package lua

// instruction is one operation of the register machine.
type instruction struct {
	op      opcode
	a, b, c uint8
	x       int32
}

type opcode uint8

const opIterate opcode = 0
