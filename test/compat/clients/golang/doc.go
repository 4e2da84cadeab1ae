// Command golang runs ../scenario.txt with the Go client libraries. It is a separate module, so that shoal does not
// depend on them.
package main
