package lua

// The syntax tree. Names are already resolved to variables, and constant expressions are folded.

// position locates the instruction for a node. Lua attributes an instruction to the line of the last token that it has
// read when it needs the value, which in an expression of several lines is not always where the node starts or ends.
type position struct {
	line   int
	offset int // of the following token, which a compile error quotes
}

// variable is a local variable.
type variable struct {
	name     string
	used     bool
	captured bool // by a nested function
	assigned bool // anywhere after its declaration
	register int  // set by the generator
}

// isShared reports whether closures must share the variable. They just copy one that never changes.
func (v *variable) isShared() bool { return v.captured && v.assigned }

// funcNode is the definition of a function, or the whole chunk.
type funcNode struct {
	params   []*variable
	arg      *variable // the implicit local that follows the parameters of a vararg function
	upvalues []*variable
	body     []statement
	vararg   bool
	usesDots bool
	line     int // where the definition starts; 0 for the chunk
	end      position
}

type exprKind uint8

const (
	exprConstant   exprKind = iota // value
	exprVararg                     // "..."
	exprLocal                      // variable
	exprUpvalue                    // variable
	exprGlobal                     // value is the name
	exprIndex                      // left[right]
	exprCall                       // left(list), or left:right(list)
	exprSingle                     // (left): see single
	exprFunction                   // function
	exprTable                      // {fields}
	exprArithmetic                 // left operator right
	exprNegate                     // -left
	exprNot                        // not left
	exprLength                     // #left
	exprConcat                     // left .. right
	exprAnd                        // left and right
	exprOr                         // left or right

	// The comparisons of left and right.
	exprEqual
	exprNotEqual
	exprLess
	exprLessEqual
	exprGreater
	exprGreaterEqual
)

// expr is an expression. Its kind says which fields it uses.
type expr struct {
	position
	kind        exprKind
	operator    operator
	value       Value
	left, right *expr
	list        []*expr
	fields      []tableField
	variable    *variable
	function    *funcNode
}

// tableField is an entry of a table constructor. A list item has no key.
type tableField struct {
	key, value *expr
	line       int
}

// isMultiple reports whether the expression can have any number of values.
func (e *expr) isMultiple() bool { return e.kind == exprCall || e.kind == exprVararg }

func (e *expr) isNumeral() bool { return e.kind == exprConstant && e.value.isNumber() }

// statement is one of the types below.
type statement interface{ generate(g *generator) }

type (
	doStatement    struct{ body []statement }
	callStatement  struct{ call *expr }
	breakStatement struct{}

	localStatement struct {
		variables []*variable
		values    []*expr
	}
	localFunction struct {
		variable *variable
		function *expr
	}
	assignment struct {
		targets, values []*expr
		line            int
	}
	returnStatement struct{ values []*expr }

	ifStatement struct {
		conditions []*expr
		bodies     [][]statement // one more than conditions if there is an else
	}
	whileLoop struct {
		condition *expr
		body      []statement
	}
	repeatLoop struct {
		body      []statement
		condition *expr
	}
	numericFor struct {
		variable *variable
		values   []*expr // the start, the limit and the step
		body     []statement
		line     int
	}
	genericFor struct {
		variables []*variable
		values    []*expr
		body      []statement
		line      int
	}
)
