package types

// Scripts runs scripts on a Space. Package script implements it; to this package, scripts are ordinary commands.
type Scripts interface {
	// Eval runs a script. args are its source, the number of keys, the keys and the arguments.
	Eval(s *Space, args [][]byte, readOnly bool) Reply

	// Call runs a function. args are its library's source, its name, the number of keys, the keys and the arguments.
	Call(s *Space, args [][]byte, readOnly bool) Reply
}

// scriptCommands are sent to coordinators with the source of the script or library. The node that the client is
// connected to substitutes it for the SHA1, or inserts it before the function name.
var scriptCommands = []*Command{
	{Name: "eval", Code: 320 | Writes, Class: OnlyHome, Arity: -3, Flags: LargeReply, Keys: scriptKeys,
		Across: runScript(Scripts.Eval, 2, false), Help: Help{
			Summary: "Runs a script", Since: "2.6.0", Group: groupScripting, Complexity: perScript,
			ACL: aclScripting, KeyFlags: keyScript, Args: argsScript("script")}},
	{Name: "eval_ro", Code: 321, Arity: -3, Flags: LargeReply, Keys: scriptKeys,
		Across: runScript(Scripts.Eval, 2, true),
		Help: Help{
			Summary: "Runs a read-only script", Since: "7.0.0", Group: groupScripting, Complexity: perScript,
			ACL: aclScripting, KeyFlags: keyScriptRead, Args: argsScript("script")}},
	{Name: "evalsha", Code: 322 | Writes, Class: OnlyHome, Arity: -3, Flags: LargeReply, Keys: scriptKeys,
		Across: unknownScript,
		Help: Help{
			Summary: "Runs a script by its SHA1", Since: "2.6.0", Group: groupScripting, Complexity: perScript,
			ACL: aclScripting, KeyFlags: keyScript, Args: argsScript("sha1")}},
	{Name: "evalsha_ro", Code: 323, Arity: -3, Flags: LargeReply, Keys: scriptKeys, Across: unknownScript, Help: Help{
		Summary: "Runs a read-only script by its SHA1", Since: "7.0.0", Group: groupScripting,
		Complexity: perScript,
		ACL:        aclScripting, KeyFlags: keyScriptRead, Args: argsScript("sha1")}},
	{Name: "fcall", Code: 324 | Writes, Class: OnlyHome, Arity: -3, Flags: LargeReply, Keys: scriptKeys,
		Across: runScript(Scripts.Call, 3, false), Help: Help{
			Summary: "Calls a function", Since: "7.0.0", Group: groupScripting,
			Complexity: "Depends on the function that is executed.",
			ACL:        aclScripting, KeyFlags: keyScript, Args: argsScript("function")}},
	{Name: "fcall_ro", Code: 325, Arity: -3, Flags: LargeReply, Keys: scriptKeys,
		Across: runScript(Scripts.Call, 3, true),
		Help: Help{
			Summary: "Calls a read-only function", Since: "7.0.0", Group: groupScripting,
			Complexity: "Depends on the function that is executed.",
			ACL:        aclScripting, KeyFlags: keyScriptRead, Args: argsScript("function")}},
}

const (
	groupScripting = "scripting"
	perScript      = "Depends on the script that is executed."
)

var (
	scriptKeys    = Keys{Counted: 2}
	aclScripting  = []string{"scripting"}
	keyScript     = []string{"RW", "access", "update"}
	keyScriptRead = []string{"RO", "access"}
)

func argsScript(name string) []Argument {
	return []Argument{{Name: name, Kind: "string"}, {Name: "numkeys", Kind: "integer"},
		optional(Argument{Name: "key", Kind: "key", Flags: []string{"multiple"}}),
		optional(Argument{Name: "arg", Kind: "string", Flags: []string{"multiple"}})}
}

func runScript(run func(Scripts, *Space, [][]byte, bool) Reply, least int, readOnly bool) func(*Space, [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		if s.Rules.Scripts == nil || len(args) < least {
			return Reply{Form: Error, Err: "ERR the keys' coordinator cannot run the script"}
		}
		return run(s.Rules.Scripts, s, args, readOnly)
	}
}

// ErrLongScript is the reply of a run that has exceeded the limits of the coordinator's tick, and has written nothing.
// Coordinators of earlier releases send it to the forwarding node. Nodes compare the text, so it must not change.
const ErrLongScript = "BUSY the script takes longer than the coordinator of its keys can wait"

// ErrNoScript is Redis's error for an unknown script.
const ErrNoScript = "NOSCRIPT No matching script. Please use EVAL."

func unknownScript(*Space, [][]byte) Reply { return Reply{Form: Error, Err: ErrNoScript} }

// Publish queues a message, to be sent once the run has ended and its writes are stored. class is Published or
// PublishedToShard.
func (s *Space) Publish(class Events, channel string, message []byte) {
	s.grown += len(channel) + len(message) + eventMemory
	s.Events = append(s.Events, KeyEvent{Key: message, Event: Event{Class: class, Name: channel}})
}

// Wall is the time by the clock of the coordinator, unix ms.
func (s *Space) Wall() int64 { return s.snapshot.Wall() }

// Now is the time that decides expiry; see Snapshot.
func (s *Space) Now() int64 { return s.snapshot.Now }
