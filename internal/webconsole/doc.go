// Package webconsole serves the web console: the pages in the directory static, and the JSON API behind them.
//
// The pages do everything by posting commands, each of which runs on an in-process connection as the user who has
// logged in. The console therefore has no permissions of its own. It adds only what a browser makes necessary: sessions
// whose token travels in a header, checks of Host and Origin, and a content security policy.
//
// A connection lasts for one request, which is a command, a pipeline, or a transaction. Pages edit a key with the last:
// it repeats their reads under WATCH, and writes only if the replies have the digests that the page has got, and the
// key has no conflict.
//
// A cluster that runs in one process can also offer a Playground, which cuts links and stops nodes.
package webconsole
