// Package launch starts real processes for tests and test tools: nodes and clusters of shoal, Redis servers, and any
// other program.
//
// A Group owns processes, their directory and their ports. Its Close kills the processes, and on Linux they also end
// when the program that started them is killed. A Process can be killed and started again on its data directory. Every
// wait has a limit, ends as soon as the process exits, and reports the end of its log.
//
//	g := launch.ForTest(t)
//	nodes, err := g.StartCluster(ctx, program, 3, "--strict")
//	...
//	err = nodes[0].Restart(ctx)
//
// A Group reserves its ports, from 12000 to 14999 and 10000 higher, against all other groups on the machine. Suites can
// therefore run side by side, and a node that is down finds its ports free when it restarts.
//
// Shell scripts source launch.sh in this directory instead. They use the fixed ports that they document, and test/chaos
// those from its --port on.
package launch
