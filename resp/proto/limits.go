package proto

// Redis's limits on a request.
const (
	MaxLine       = 64 << 10 // bytes of an inline request, or of a line that announces a length
	MaxArgs       = 1 << 20  // arguments of one command
	MaxArgsNoAuth = 10       // arguments of one command before AUTH
	MaxBulkNoAuth = 16384    // bytes of one argument before AUTH
)

// A Pipeline ends with the command that reaches one of these limits.
const (
	pipelineCommands = 1024
	PipelineArgs     = 8192
)

// Redis's protocol errors, without the prefix "ERR Protocol error: ". The server closes the connection after each.
const (
	ErrMultibulkLength = "invalid multibulk length"
	ErrBulkLength      = "invalid bulk length"
	ErrMultibulkLine   = "too big mbulk count string"
	ErrBulkLine        = "too big bulk count string"
	ErrInlineLength    = "too big inline request"
	ErrQuotes          = "unbalanced quotes in request"
	ErrMultibulkNoAuth = "unauthenticated multibulk length"
	ErrBulkNoAuth      = "unauthenticated bulk length"
)

// Limits are the limits that can change between two commands.
type Limits struct {
	MaxBulk int64 // proto-max-bulk-len
	MaxRow  int64 // of the saved row of VRESTORE, if that is more
	NoAuth  bool  // the client is not authenticated: stricter limits, and one command at a time because it may be AUTH
}
