package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"shoal/ring"
)

// conflictsRun holds the flags of shoal conflicts or of one of its subcommands, and its connection.
type conflictsRun struct {
	ask     *nodeClient
	cluster *conflictClient

	db, count                 int
	match, context, valueFile string
	json                      bool
}

// allDatabases is the value of --db that selects every database.
const allDatabases = -1

func conflictsCommand() *cobra.Command {
	c, r := conflictsSubcommand(&cobra.Command{
		Use:   "conflicts",
		Short: "List and resolve conflicts",
		Long: "List the keys that have conflicts, in all databases of the cluster. A key or value with bytes that " +
			"are not printable is shown in quotes, with escapes. In JSON, one that is not UTF-8 is an object with " +
			"the member base64. " + onlyClientFlagsFromEnvironment,
		Example: "  shoal conflicts --match 'cart:*'\n  shoal conflicts show cart:7\n  shoal conflicts resolve",
	}, 0, 0, "", (*conflictsRun).list)
	r.addSelection(c)
	r.addJSON(c)

	show, r := conflictsSubcommand(&cobra.Command{
		Use: "show KEY", Short: "Show the rivals of a key side by side",
	}, 1, 1, "conflicts show needs one key", (*conflictsRun).show)
	r.addDatabase(show)
	r.addJSON(show)

	log, r := conflictsSubcommand(&cobra.Command{
		Use: "log", Short: "Show recent conflicts, also those that a later write has replaced",
	}, 0, 0, "", (*conflictsRun).log)
	log.Flags().IntVar(&r.count, "count", 20, "`number` of entries, newest first")
	r.addJSON(log)

	keep, r := conflictsSubcommand(&cobra.Command{
		Use: "keep KEY RIVAL [VALUE]", Short: "Keep one rival, or write a merged value in its place",
		Long: "Resolve a conflict in favor of a rival, by the ID or the number that shoal conflicts show has " +
			"printed. A number needs a key with one conflict. With a value, write that in the rival's place, " +
			"with the rival's TTL.",
		Example: "  shoal conflicts keep cart:7 2\n" +
			"  shoal conflicts keep cart:7 00c0ffee00c0ffee:7 'milk,eggs'",
	}, 2, 3, "conflicts keep needs a key, the ID or number of a rival and optionally a value", (*conflictsRun).keep)
	r.addDatabase(keep)
	keep.Flags().StringVar(&r.valueFile, "value-file", "", "`file` with the merged value; - is standard input")
	keep.Flags().StringVar(&r.context, "context", "", "replace only the rivals that shoal conflicts show printed with "+
		"this `context` (default: all that exist now)")

	resolve, r := conflictsSubcommand(&cobra.Command{
		Use: "resolve", Short: "Go through the conflicts on a terminal, and choose a rival for each",
	}, 0, 0, "", (*conflictsRun).resolve)
	r.addSelection(resolve)

	c.AddCommand(show, log, keep, resolve, policyCommand())
	return c
}

// conflictsSubcommand gives a command the connection flags, and makes it call run once it is connected.
func conflictsSubcommand(
	c *cobra.Command, least, most int, want string, run func(*conflictsRun, *cobra.Command, []string) error,
) (*cobra.Command, *conflictsRun) {
	r := &conflictsRun{ask: addClientFlags(c)}
	c.RunE = func(c *cobra.Command, args []string) error {
		if c.Flags().Changed("db") && (r.db < 0 || r.db >= ring.Databases) {
			return wrong(fmt.Errorf("--db must be from 0 to %d", ring.Databases-1))
		}
		node, err := r.ask.connect(c.Context())
		if err != nil {
			return err
		}
		r.cluster = &conflictClient{node: node}
		defer r.cluster.close()
		return run(r, c, args)
	}
	return checked(c, least, most, want), r
}

func (r *conflictsRun) addSelection(c *cobra.Command) {
	c.Flags().StringVar(&r.match, "match", "*", "only keys that match this glob `pattern`")
	c.Flags().IntVar(&r.db, "db", 0, "only this `database` (default: all)")
	r.db = allDatabases
}

func (r *conflictsRun) addDatabase(c *cobra.Command) {
	c.Flags().IntVar(&r.db, "db", 0, "`database` of the key")
}

func (r *conflictsRun) addJSON(c *cobra.Command) {
	c.Flags().BoolVar(&r.json, "json", false, "print JSON")
}

// selected returns the keys in conflict that the flags select.
func (r *conflictsRun) selected(c *cobra.Command) (keys []conflictedKey, err error) {
	for db := range ring.Databases {
		if r.db == allDatabases || r.db == db {
			some, err := r.cluster.scan(c.Context(), db, r.match)
			if err != nil {
				return nil, err
			}
			keys = append(keys, some...)
		}
	}
	return keys, nil
}

func (r *conflictsRun) list(c *cobra.Command, _ []string) error {
	keys, err := r.selected(c)
	switch {
	case err != nil:
		return err
	case r.json:
		return printKeysAsJSON(c.OutOrStdout(), keys)
	}
	return printKeys(c.OutOrStdout(), keys)
}

func (r *conflictsRun) show(c *cobra.Command, args []string) error {
	key, out := args[0], c.OutOrStdout()
	seen, conflicts, err := r.cluster.get(c.Context(), r.db, key)
	switch {
	case err != nil:
		return err
	case r.json:
		return printConflictsAsJSON(out, r.db, key, seen, conflicts)
	case len(conflicts) == 0:
		_, err = fmt.Fprintf(out, "%s has no conflict in database %d.\n", printable(key), r.db)
		return err
	}
	for _, x := range conflicts {
		printRivals(out, r.db, key, x, terminalWidth(out))
	}
	_, err = fmt.Fprintf(out, "Context: %s\n", printable(seen))
	return err
}

func (r *conflictsRun) log(c *cobra.Command, _ []string) error {
	if r.count < 1 {
		return wrong(errors.New("--count must be at least 1"))
	}
	entries, err := r.cluster.log(c.Context(), r.count)
	switch {
	case err != nil:
		return err
	case r.json:
		return printLogAsJSON(c.OutOrStdout(), entries)
	}
	return printLog(c.OutOrStdout(), entries)
}

func (r *conflictsRun) keep(c *cobra.Command, args []string) error {
	key, id := args[0], args[1]
	merged, err := r.mergedValue(c, args[2:])
	if err != nil {
		return err
	}
	seen, kept := r.context, false
	if seen == "" || isNumber(id) {
		if seen, id, err = r.currentRival(c, key, id); err != nil {
			return err
		}
	}
	if kept, err = r.cluster.keep(c.Context(), r.db, key, seen, id, merged); err != nil {
		return err
	} else if !kept {
		return fmt.Errorf("%s has no rival %s, and nothing was written: see shoal conflicts show",
			printable(key), printable(id))
	}
	_, left, err := r.cluster.get(c.Context(), r.db, key)
	if err != nil {
		return fmt.Errorf("the choice was written, but the key cannot be read again: %w", err)
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "Wrote the choice. %s has %s left.\n", printable(key),
		counted(int64(len(left)), "conflict", "conflicts"))
	return err
}

// currentRival returns the key's context, and the ID of a rival that may be given by its number.
func (r *conflictsRun) currentRival(c *cobra.Command, key, rival string) (seen, id string, _ error) {
	seen, conflicts, err := r.cluster.get(c.Context(), r.db, key)
	number, notNumber := strconv.Atoi(rival)
	switch {
	case err != nil:
		return "", "", err
	case len(conflicts) == 0:
		return "", "", fmt.Errorf("%s has no conflict in database %d", printable(key), r.db)
	case notNumber != nil:
		return seen, rival, nil
	case r.context != "" && r.context != seen:
		return "", "", fmt.Errorf("%s has changed since that context, so give the rival's ID", printable(key))
	case len(conflicts) > 1:
		return "", "", fmt.Errorf("%s has %d conflicts, so give the rival's ID", printable(key), len(conflicts))
	case number < 1 || number > len(conflicts[0].Rivals):
		return "", "", fmt.Errorf("%s has rivals 1 to %d", printable(key), len(conflicts[0].Rivals))
	}
	return seen, conflicts[0].Rivals[number-1].ID, nil
}

// mergedValue returns the value of the argument or of --value-file, or nil if there is neither.
func (r *conflictsRun) mergedValue(c *cobra.Command, args []string) (value []byte, err error) {
	switch {
	case len(args) > 0 && r.valueFile != "":
		return nil, wrong(errors.New("give either a value or --value-file"))
	case len(args) > 0:
		value = []byte(args[0])
	case r.valueFile == "":
		return nil, nil
	case r.valueFile == "-":
		value, err = interruptibly(c.Context(), func() ([]byte, error) { return io.ReadAll(c.InOrStdin()) })
	default:
		value, err = os.ReadFile(r.valueFile)
	}
	return append([]byte{}, value...), err // an empty value is not nil
}

func (r *conflictsRun) resolve(c *cobra.Command, _ []string) error {
	if f, ok := c.InOrStdin().(*os.File); ok && !term.IsTerminal(int(f.Fd())) {
		return wrong(errors.New("conflicts resolve needs a terminal: in a script, use shoal conflicts keep"))
	}
	keys, err := r.selected(c)
	if err != nil {
		return err
	}
	return newDialog(r.cluster, c.InOrStdin(), c.OutOrStdout()).run(c.Context(), keys)
}
