// Command check validates the files in deploy/ with the libraries of the tools that consume them. It is a separate
// module, because Helm, Kubernetes and Docker have many dependencies.
//
//   - "check chart CHART [name=value...]" renders the chart as `helm install` does, and prints it. It decodes the
//     result strictly into Kubernetes' own types, so an unknown or mistyped field is an error.
//   - "check pod CHART DIR [name=value...]" writes the files and the command line of the chart's pod to DIR, for
//     test/deploy/pods.sh to run.
//   - "check docker DIR" reads DIR/compose.yaml, with and without compose.tls.yaml, as `docker compose config` does,
//     and DIR/Dockerfile as BuildKit does. A warning is an error.
package main
