package resp

import (
	"bytes"
	"slices"

	"shoal/internal/types"
)

const redactedText = "(redacted)"

// redacted returns a call as SLOWLOG and MONITOR show it: without passwords, and without a name that rename-command
// gave. It copies args only if it changes them.
func redacted(cmd *Command, args [][]byte) [][]byte {
	shown, copied := args, false
	replace := func(i int, text string) {
		if !copied {
			shown, copied = slices.Clone(args), true
		}
		shown[i] = []byte(text)
	}
	top := cmd
	if cmd.parent != nil {
		top = cmd.parent
	}
	if !types.Is(args[0], top.Name) {
		replace(0, top.Name)
	}
	first := firstSecret(cmd, args)
	for i := 1; i < len(args); i++ {
		if i >= first || cmd.Has(FlagAdmin) && i > 2 && isSecretSetting(args[i-1]) {
			replace(i, redactedText)
		}
	}
	return shown
}

// firstSecret returns the index from which all arguments are secret, or len(args).
func firstSecret(cmd *Command, args [][]byte) int {
	switch cmd.FullName() {
	case "auth":
		return 1
	case "hello":
		if i := slices.IndexFunc(args, func(arg []byte) bool { return types.Is(arg, "auth") }); i >= 0 {
			return i + 1
		}
	case "acl|setuser":
		return 2
	case "acl|dryrun": // the arguments of the command that is tried
		return 4
	}
	return len(args)
}

// isSecretSetting reports whether the argument after name, in CONFIG SET or a similar command, may hold a credential.
// It also matches settings that only Redis has, because refused calls are logged too.
func isSecretSetting(name []byte) bool {
	name = bytes.ToLower(clip(name, maxErrorArg))
	return slices.ContainsFunc([]string{"pass", "auth", "secret", "user", "rename"}, func(word string) bool {
		return bytes.Contains(name, []byte(word))
	})
}
