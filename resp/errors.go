package resp

import (
	"fmt"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Error texts of Redis 7.4, without the leading dash. Clients match some of them literally. A client's input is quoted
// unchanged: Writer.Error turns line ends into spaces.
const (
	errSyntax     = "ERR syntax error"
	errNotInteger = "ERR value is not an integer or out of range"
	errWrongPass  = "WRONGPASS invalid username-password pair or user is disabled."
	errNoPassword = "ERR AUTH <password> called without any password configured for the default user. Are you " +
		"sure your configuration is correct?"
	errHelloNoAuth = "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO " +
		"AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at " +
		"the same time"
	errNoProto          = "NOPROTO unsupported protocol version"
	errBadProto         = "ERR Protocol version is not an integer or out of range"
	errClientName       = "ERR Client names cannot contain spaces, newlines or special characters."
	errClientID         = "ERR Invalid client ID"
	errInvalidSlot      = "ERR Invalid slot"
	errInvalidPartition = "ERR Invalid partition"
	errInvalidCommand   = "ERR Invalid command specified"
	errOutOfMemory      = "OOM command not allowed when used memory > 'maxmemory'."
	errClientMemory     = "OOM command not allowed when used memory > 'maxmemory-clients'."
	errDBIndex          = "ERR DB index is out of range"
	errSameObject       = "ERR source and destination objects are the same"
	errNoSuchKey        = "ERR no such key"
	errNoKeys           = "ERR The command has no key arguments"
	errKeysArity        = "ERR Invalid number of arguments specified for command"
)

// errCrossSlot is Redis's error, followed by the remedies. Clients get it in place of types.ErrCrossSlot, whose text
// nodes compare.
const errCrossSlot = "CROSSSLOT Keys in request don't hash to the same slot. Give all keys the same hash tag, as in " +
	"{app}:a and {app}:b, or use one of databases 1 to 15, where all keys share a slot: SELECT 1, or /1 at the end " +
	"of the URL"

// maxErrorArg is how much of an unknown command and of its arguments an error repeats, in bytes.
const maxErrorArg = 128

// errArity is the answer to a wrong number of arguments; name is FullName.
func errArity(name string) string {
	return "ERR wrong number of arguments for '" + name + "' command"
}

func errSubscriberMode(cmd *Command) string {
	return "ERR Can't execute '" + cmd.FullName() +
		"': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
}

// errUnknownCommand repeats the name and the first arguments, as Redis does.
func errUnknownCommand(args [][]byte) string {
	var b strings.Builder
	b.WriteString("ERR unknown command '")
	b.Write(clip(args[0], maxErrorArg))
	b.WriteString("', with args beginning with: ")
	used := 0
	for _, a := range args[1:] {
		if used >= maxErrorArg {
			break
		}
		a = clip(a, maxErrorArg-used)
		b.WriteByte('\'')
		b.Write(a)
		b.WriteString("' ")
		used += len(a) + 3
	}
	if name := folded(clip(args[0], maxErrorArg)); isUnsupportedCommand(name) {
		return explainUnsupported(b.String(), name)
	}
	return b.String()
}

// errUnknownSubcommand is the answer of a container command that lacks the subcommand.
func errUnknownSubcommand(container string, sub []byte) string {
	sub = clip(sub, maxErrorArg)
	text := fmt.Sprintf("ERR unknown subcommand '%s'. Try %s HELP.", sub, strings.ToUpper(container))
	return explainUnsupported(text, container+"|"+folded(sub))
}

func clip(b []byte, n int) []byte {
	if len(b) > n {
		return b[:n]
	}
	return b
}

// errOfResult returns the error reply for a result, or "" if it is OK. Clients retry NOREPLICAS, CLUSTERDOWN, TRYAGAIN
// and LOADING automatically, so these are used only if nothing was written. No client retries UNCERTAIN.
func errOfResult(r *wire.Result) string {
	switch r.Status {
	case wire.OK:
		return ""
	case wire.NoReplicas:
		return withDetail("NOREPLICAS Not enough good replicas to write.", r.Err)
	case wire.ClusterDown:
		return withDetail("CLUSTERDOWN The cluster is down", r.Err)
	case wire.TryAgain:
		return withDetail("TRYAGAIN Refused before anything was written, try again", r.Err)
	case wire.Loading:
		return withDetail("LOADING The node has no ring map yet", r.Err)
	case wire.Uncertain:
		if strings.HasPrefix(r.Err, "UNCERTAIN ") { // a command of several steps says which may have been applied
			return r.Err
		}
		if r.Reached >= r.Wanted { // the failure is not about the number of copies
			return "UNCERTAIN the outcome of the write is not known; it may or may not be applied"
		}
		return fmt.Sprintf("UNCERTAIN write reached %d of %d replicas; it may or may not be applied",
			r.Reached, r.Wanted)
	}
	if r.Form == types.Error && r.Err != "" && !hasPrefix(r.Err) { // a script may return any text
		return r.Err
	}
	return failure(r.Err)
}

// withDetail replaces the text after the prefix with the node's detail, if there is one.
func withDetail(text, detail string) string {
	if detail == "" {
		return text
	}
	prefix, _, _ := strings.Cut(text, " ")
	if hasPrefix(detail) {
		_, detail, _ = strings.Cut(detail, " ")
	}
	return prefix + " " + detail
}

// failure gives an error its ERR prefix unless it has one of its own.
func failure(text string) string {
	switch {
	case text == "":
		return "ERR internal error"
	case strings.HasPrefix(text, types.ErrCrossSlot): // a script's error continues with the script's position
		return errCrossSlot + text[len(types.ErrCrossSlot):]
	case hasPrefix(text):
		return text
	default:
		return "ERR " + text
	}
}

// hasPrefix reports whether the text starts with a word in upper case, as Redis's error kinds do.
func hasPrefix(text string) bool {
	word, _, found := strings.Cut(text, " ")
	if !found && word != "ERR" || len(word) < 2 {
		return false
	}
	for i := 0; i < len(word); i++ {
		if (word[i] < 'A' || word[i] > 'Z') && (i == 0 || word[i] != '_') {
			return false
		}
	}
	return true
}

// errSubcommandArity is for a subcommand that exists, with arguments that it does not have.
func errSubcommandArity(container string, sub []byte) string {
	return fmt.Sprintf("ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.",
		clip(sub, maxErrorArg), strings.ToUpper(container))
}

// isRetryable reports whether clients automatically resend a command that fails with this error.
func isRetryable(text string) bool {
	prefix, _, _ := strings.Cut(text, " ")
	return prefix == "NOREPLICAS" || prefix == "CLUSTERDOWN" || prefix == "TRYAGAIN" || prefix == "LOADING"
}
