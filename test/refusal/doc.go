// Package refusal knows which errors promise that nothing was written anywhere, for the programs that judge a cluster.
package refusal
