package main

import (
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

func policyCommand() *cobra.Command {
	c, _ := conflictsSubcommand(&cobra.Command{
		Use: "policy", Short: "List, set and delete the policies that resolve conflicts automatically",
		Long: "List the merge policies in their order of precedence.",
		Example: "  shoal conflicts policy\n  shoal conflicts policy set 'session:*' newest\n" +
			"  shoal conflicts policy set 'cart:*' function longest\n  shoal conflicts policy del 'cart:*'",
	}, 0, 0, "", (*conflictsRun).listPolicies)
	list, _ := conflictsSubcommand(&cobra.Command{
		Use: "list", Short: "List the merge policies in their order of precedence",
	}, 0, 0, "", (*conflictsRun).listPolicies)
	set, _ := conflictsSubcommand(&cobra.Command{
		Use:   "set PATTERN keep | newest | function NAME",
		Short: "Set the merge policy of the keys that match a pattern",
	}, 2, 3, "conflicts policy set needs a pattern, and then keep, newest, or function and its name",
		(*conflictsRun).setPolicy)
	del, _ := conflictsSubcommand(&cobra.Command{
		Use: "del PATTERN", Short: "Delete a merge policy",
	}, 1, 1, "conflicts policy del needs one pattern", (*conflictsRun).deletePolicy)
	c.AddCommand(list, set, del)
	return c
}

func (r *conflictsRun) listPolicies(c *cobra.Command, _ []string) error {
	table, count := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', 0), 0
	fmt.Fprintln(table, "PATTERN\tPOLICY")
	err := r.cluster.call(c.Context(), 0, func(reply replyPart) {
		for _, policy := range reply.list() {
			count++
			line := printable(policy.at(0).text()) + "\t" + printable(policy.at(1).text())
			if len(policy.list()) > 2 {
				line += " " + printable(policy.at(2).text())
			}
			fmt.Fprintln(table, line)
		}
	}, "POLICIES")
	if err != nil {
		return err
	}
	if count == 0 {
		_, err = fmt.Fprintln(c.OutOrStdout(), "No merge policies.")
		return err
	}
	return table.Flush()
}

func (r *conflictsRun) setPolicy(c *cobra.Command, args []string) error {
	words := command("POLICY", append([]string{"SET"}, args...)...)
	if err := r.cluster.call(c.Context(), 0, func(replyPart) {}, words...); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.OutOrStdout(), "Set the policy of %s.\n", printable(args[0]))
	return err
}

func (r *conflictsRun) deletePolicy(c *cobra.Command, args []string) error {
	existed := false
	decode := func(reply replyPart) { existed = reply.int() == 1 }
	if err := r.cluster.call(c.Context(), 0, decode, "POLICY", "DEL", args[0]); err != nil {
		return err
	}
	if !existed {
		return fmt.Errorf("no policy has the pattern %s: see shoal conflicts policy", printable(args[0]))
	}
	_, err := fmt.Fprintf(c.OutOrStdout(), "Deleted the policy of %s.\n", printable(args[0]))
	return err
}
