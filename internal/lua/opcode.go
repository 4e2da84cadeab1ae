package lua

// instruction is one operation of the register machine. The opcode says what the operands mean.
type instruction struct {
	op      opcode
	a, b, c uint8
	x       int32
}

type opcode uint8

// In the comments, R is the registers, K the constants and U the upvalues. A jump adds x to the position of the next
// instruction. A count of values is stored plus one; zero means all values up to Thread.top. Only opLoop,
// opForLoop and opIterate jump backwards, and each of them costs b steps.
const (
	opMove       opcode = iota // R[a] = R[b]
	opConstant                 // R[a] = K[x]
	opNil                      // R[a] to R[b] = nil
	opBool                     // R[a] = b != 0; jump
	opGetCopy                  // R[a] = U[b], which is a copy of a variable
	opGetUpvalue               // R[a] = U[b], which is shared
	opSetUpvalue               // U[b] = R[a]
	opGetGlobal                // R[a] = environment[K[x]]
	opSetGlobal                // environment[K[x]] = R[a]

	opGetTable // R[a] = R[b][R[c]]
	opGetField // R[a] = R[b][K[x]], where K[x] is a short string
	opGetItem  // R[a] = R[b][x]
	opSetTable // R[b][R[c]] = R[a]
	opSetField // R[b][K[x]] = R[a], where K[x] is a short string
	opSetItem  // R[b][x] = R[a]
	opMethod   // R[a+1] = R[b]; R[a] = R[b][K[x]]
	opNewTable // R[a] = a table with an array part of x and a hash part of 2^b / 2
	opSetList  // R[a][x+i] = R[a+i], for i from 1 to the count b

	// R[a] = R[b] op R[c], in the order of the operators.
	opAdd
	opSubtract
	opMultiply
	opDivide
	opRemainder
	opPower

	// R[a] = R[b] op K[x], where K[x] is a number.
	opAddK
	opSubtractK
	opMultiplyK
	opDivideK
	opRemainderK
	opPowerK

	opNegate // R[a] = -R[b]
	opNot    // R[a] = not R[b]
	opLength // R[a] = #R[b]
	opConcat // R[a] = R[b] .. ... .. R[c]

	// These jump if the result of the condition is c != 0.
	opTest          // R[a]
	opEqual         // R[a] == R[b]
	opLess          // R[a] < R[b]
	opLessEqual     // R[a] <= R[b]
	opEqualK        // R[a] == K[b]
	opLessK         // R[a] < K[b], where K[b] is a number, as in the next three
	opLessEqualK    // R[a] <= K[b]
	opGreaterK      // R[a] > K[b]
	opGreaterEqualK // R[a] >= K[b]

	opJump
	opLoop       // jump back
	opForPrepare // check the index R[a], the limit R[a+1] and the step R[a+2]; jump to opForLoop
	opForLoop    // advance R[a]; unless it is past the limit, copy it to R[a+3] and jump back
	opIterate    // advance the generic for loop at R[a], which has c variables; unless it has ended, jump back

	opCall     // call R[a] with the count b of arguments above it; the count c of results goes to R[a] and above
	opTailCall // like opCall, but a Lua function replaces the running one
	opReturn   // return the count b of values from R[a] on
	opVararg   // R[a] and above = the count b of extra arguments
	opClosure  // R[a] = a closure of the x-th nested function
	opClose    // close the upvalues of R[a] and above
)
