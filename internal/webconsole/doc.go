// Package webconsole serves the web console: the pages in the directory static, and the JSON API behind them.
//
// The pages do everything by posting commands, each of which runs on an in-process connection as the user who has
// logged in. The console therefore has no permissions of its own. It adds only what a browser makes necessary: sessions
// whose token travels in a header, checks of Host and Origin, and a content security policy.
//
// A cluster that runs in one process can also offer a Playground, which cuts links and stops nodes.
package webconsole
