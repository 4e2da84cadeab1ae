// Package manual reads the examples of README.md and docs/*.md, so that tests can run them. Every fenced block of
// those pages names its language, which decides what happens to it:
//
//   - console: a transcript of redis-cli, which test/cluster replays. A command follows "> " or
//     "$ redis-cli -p PORT ", and its reply follows the command. The blocks of a page share one cluster.
//   - lua: a function library, which test/cluster loads into that cluster.
//   - sh: the tests of cmd/shoal check the subcommands and flags of each shoal command, also of those in the text.
//   - conf, promql and text are not checked.
//
// In a reply, the line "..." stands for any lines, and a line that ends in "..." for any line that begins like it.
// A placeholder such as "<context>" stands for any string, and later commands of the page may use it as an argument.
//
// A comment such as <!-- test: cut --> on the line before a block has steps that the prose asks of the reader,
// separated by semicolons. Before a transcript they are "shoal dev" with its flags, "cut" and "heal". Before an sh
// block, "run" has its commands run against a cluster.
package manual
