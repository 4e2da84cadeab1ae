// Command cart is the shopping cart of the Dynamo paper. The README in this directory shows how to try it
// across a network partition.
package main
