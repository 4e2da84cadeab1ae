package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"shoal/internal/tool/backup"
)

func printRestored(out io.Writer, r backup.Report, took time.Duration) {
	text := counted(r.Keys.Restored, "key", "keys") + ", " + counted(r.Libraries.Restored, "library", "libraries")
	if r.Policies.Restored > 0 {
		text += ", " + counted(r.Policies.Restored, "merge policy", "merge policies")
	}
	if r.Users.Restored > 0 {
		text += ", " + counted(r.Users.Restored, "user", "users")
	}
	fmt.Fprintf(out, "Restored %s in %s.\n", text, took.Round(10*time.Millisecond))
	if r.Found > 0 {
		fmt.Fprintf(out, "A retry found %s in place. If they existed before the restore, they have not changed.\n",
			counted(r.Found, "key", "keys"))
	}
	if r.Collapsed > 0 {
		fmt.Fprintf(out, "Left out the siblings of %s: a strong database keeps only the value that reads show.\n",
			counted(r.Collapsed, "key", "keys"))
	}
	for _, err := range r.Skipped {
		fmt.Fprintf(out, "Left out: %v.\n", err)
	}
}

// keptError reports what a restore has not overwritten.
func keptError(r backup.Report) error {
	var kept []string
	add := func(c backup.Count, one, many string) {
		if c.Kept > 0 {
			kept = append(kept, fmt.Sprintf("%s (such as %.100q)", counted(c.Kept, one, many), c.Example))
		}
	}
	add(r.Keys, "key", "keys")
	add(r.Libraries, "library", "libraries")
	add(r.Policies, "merge policy", "merge policies")
	add(r.Users, "user", "users")
	if len(kept) == 0 {
		return nil
	}
	return errors.New(strings.Join(kept, " and ") + " existed already and did not change: add --replace to overwrite")
}

// skippedError reports what a restore has left out.
func skippedError(r backup.Report) error {
	if len(r.Skipped) == 0 {
		return nil
	}
	return fmt.Errorf("the restore is incomplete, because it left out %s of the backup: restore what is listed above "+
		"from another backup, or into a cluster that accepts it", counted(int64(len(r.Skipped)), "part", "parts"))
}

func printChecked(out io.Writer, c backup.Checked) {
	switch {
	case c.KeysUnchecked != nil:
		fmt.Fprintf(out, "Not checked: whether the cluster has the keys, because %v.\n", c.KeysUnchecked)
	case c.Missing.Keys == 0:
		fmt.Fprintln(out, "Checked: the cluster has every restored key that has not expired.")
	}
	if c.MemoryUnchecked != nil {
		fmt.Fprintf(out, "Not checked: maxmemory and evictions on every node, because %v.\n", c.MemoryUnchecked)
	}
	if c.Evicted > 0 {
		fmt.Fprintf(out, "The cluster evicted %s during the restore.\n", counted(c.Evicted, "key", "keys"))
	}
}

// missingError reports restored keys that the cluster does not have, or may have evicted.
func missingError(c backup.Checked) error {
	const again = "and restore again with --replace"
	missing := fmt.Sprintf("the cluster lacks %s (such as %.100q)",
		counted(c.Missing.Keys, "restored key", "restored keys"), c.Missing.Example)
	switch {
	case c.Missing.Keys > 0 && c.Evicted > 0:
		return fmt.Errorf("%s after its evictions: raise maxmemory, %s", missing, again)
	case c.Missing.Keys > 0:
		return fmt.Errorf("%s: stop the clients that delete keys or raise maxmemory, %s", missing, again)
	case c.MayLackKeys():
		return fmt.Errorf("the cluster may have evicted restored keys: raise maxmemory, %s", again)
	}
	return nil
}
