// Command check reads what is in deploy/ as the programs do that it is for. It is a module of its own, for what Helm,
// Kubernetes and Docker bring along.
//
//	check chart CHART [name=value...]   renders the chart as `helm install` does, and prints it. The result is read
//	                                    as strictly as Kubernetes' own types are written: a field that does not
//	                                    exist, or has another type, is an error
//	check pod CHART DIR [name=value...] writes what the chart's pod finds in its file system into DIR, and its
//	                                    command line: test/deploy/pods.sh runs it
//	check docker DIR                    reads DIR/compose.yaml, also with compose.tls.yaml, as `docker compose
//	                                    config` does, and DIR/Dockerfile as BuildKit does; a warning is an error
package main
