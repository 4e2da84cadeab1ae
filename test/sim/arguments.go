package sim

import (
	"slices"
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// arguments builds one call of a command from the description of its arguments in the command table. An argument gets
// a value by its name, or else by its type. If TestEveryCommandSucceeds fails for a new command, add the names of its
// arguments to byName.
type arguments struct {
	cmd   *types.Command
	r     *random
	keys  []string // to choose from
	id    int      // of the operation: stream IDs grow with it
	entry string   // the ID of a pending stream entry, if there is one
	dump  []byte   // for RESTORE

	words []string
	count int // how often an argument is repeated that the table marks as multiple
}

const (
	writingScript = `return redis.call('append', KEYS[1], 'x')`
	readingScript = `return redis.call('get', KEYS[1])`
	library       = "#!lua name=sim\n" +
		"redis.register_function('write', function(keys) return redis.call('append', keys[1], 'x') end)\n" +
		"redis.register_function{function_name='read', flags={'no-writes'},\n" +
		"callback=function(keys) return redis.call('get', keys[1]) end}"
)

// build returns the arguments after the command's name.
func (a *arguments) build() []string {
	a.count = a.r.between(1, 2)
	if a.cmd.Join != types.Single {
		a.count = 1 // the RESP server makes one operation for each key
	}
	if a.cmd.Help.Group == "scripting" {
		return append(a.script(), "1", a.pick(a.keys...))
	}
	a.add(a.cmd.Help.Args)
	return a.words
}

// script returns what the RESP server sends before the number of keys.
func (a *arguments) script() []string {
	return map[string][]string{
		"eval": {writingScript}, "eval_ro": {readingScript}, "fcall": {library, "write"}, "fcall_ro": {library, "read"},
	}[a.cmd.Name]
}

func (a *arguments) add(list []types.Argument) {
	for i := range list {
		arg := &list[i]
		if slices.Contains(arg.Flags, "optional") && a.r.percent(65) {
			continue
		}
		times := 1
		if slices.Contains(arg.Flags, "multiple") {
			times = a.count
		}
		for j := range times {
			if arg.Token != "" && (j == 0 || slices.Contains(arg.Flags, "multiple_token")) {
				a.words = append(a.words, arg.Token)
			}
			a.addValue(arg)
		}
	}
}

func (a *arguments) addValue(arg *types.Argument) {
	switch arg.Kind {
	case "pure-token":
	case "block":
		a.add(arg.Args)
	case "oneof":
		a.add(arg.Args[a.r.below(len(arg.Args)):][:1])
	case "key":
		a.words = append(a.words, a.pick(a.keys...))
	default:
		a.words = append(a.words, a.value(arg))
	}
}

func (a *arguments) value(arg *types.Argument) string {
	if word, ok := a.byGroup(arg); ok {
		return word
	}
	if word, ok := a.byName(arg.Name); ok {
		return word
	}
	switch arg.Kind {
	case "string":
		return a.pick("1", "2", "3", "4") // few, so that commands find each other's elements; numbers, so that they add
	case "pattern":
		return "*"
	}
	return a.number(0, 4)
}

// byName returns a value for an argument that has the same meaning in all commands. No TTL ends while a world runs.
func (a *arguments) byName(name string) (word string, ok bool) {
	switch name {
	case "seconds":
		return a.number(1000, 9000), true
	case "milliseconds":
		return a.number(1_000_000, 9_000_000), true
	case "unix-time-seconds":
		return a.number(epochMs/1000+1000, epochMs/1000+9000), true
	case "unix-time-milliseconds":
		return a.number(epochMs+1_000_000, epochMs+9_000_000), true
	case "numkeys", "numfields", "numids":
		return strconv.Itoa(a.count), true
	case "count", "rank":
		return a.number(1, 3), true
	case "start", "stop", "end", "index":
		return a.number(-2, 2), true
	case "cursor", "ttl", "destination-db", "min-idle-time":
		return "0", true
	case "serialized-value":
		return string(a.dump), true
	case "saved-row":
		v := causal.Version{Kind: causal.KindString, Payload: []byte(a.number(1, 9))}
		row, _ := types.SaveRow(nil, causal.Row{Versions: []causal.Version{v}}, 0) // fails only for unknown kinds
		return string(row), true
	case "group", "groupname":
		return consumerGroup, true
	case "radius", "width", "height":
		return a.number(100, 900), true
	case "encoding":
		return a.pick("u4", "i8"), true
	case "operation":
		return a.pick("and", "or", "xor"), true
	case "subcommand":
		return a.pick("encoding", "todense"), true
	}
	return "", false
}

// byGroup returns a value for an argument whose meaning depends on the data type.
func (a *arguments) byGroup(arg *types.Argument) (word string, ok bool) {
	is := func(names ...string) bool { return slices.Contains(names, arg.Name) }
	lex := slices.Contains([]string{"zlexcount", "zrangebylex", "zrevrangebylex", "zremrangebylex"}, a.cmd.Name)
	switch group := a.cmd.Help.Group; {
	case group == "bitmap" && is("bit", "value"):
		return a.number(0, 1), true
	case lex && is("min"):
		return a.pick("-", "[2"), true
	case lex && is("max"):
		return a.pick("+", "(4"), true
	case group != "stream":
	case is("start"):
		return "-", true
	case is("end"):
		return "+", true
	case is("id", "last-id") && slices.Contains([]string{"xadd", "xsetid"}, a.cmd.Name):
		return strconv.Itoa(a.id/8+1) + "-" + strconv.Itoa(a.id%8), true
	case is("id") && a.cmd.Name == "xreadgroup" && a.r.percent(80):
		return ">", true
	case is("id") && a.entry != "" && a.r.percent(70):
		return a.entry, true
	case is("id"):
		recent := max(0, a.id-a.r.below(16))
		return strconv.Itoa(recent/8+1) + "-" + strconv.Itoa(recent%8), true
	}
	return "", false
}

func (a *arguments) pick(words ...string) string { return words[a.r.below(len(words))] }

func (a *arguments) number(least, most int) string { return strconv.Itoa(a.r.between(least, most)) }
