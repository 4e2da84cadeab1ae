// Package deploy tests the files in deploy/. Its Go tests render the Helm chart with the helm program, and check that
// the chart agrees with its sources; `go test ./test/deploy -update` regenerates what it takes from them. run.sh tests
// the packages and the systemd unit, and runs the chart's pods in network namespaces.
package deploy
