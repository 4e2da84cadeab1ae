package webconsole

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
)

// transactionAttempts is how often a transaction is tried while other clients write parts of the key that its checks do
// not read.
const transactionAttempts = 8

// transactionRequest changes a key, if it still is as a page has read it.
type transactionRequest struct {
	DB       int       `json:"db"`
	Key      argument  `json:"key"`
	Checks   []check   `json:"checks"`
	Commands []command `json:"commands"`
}

// check is a read that a page has made, with the digest of the reply that it got.
type check struct {
	Args   command `json:"args"`
	Digest string  `json:"digest"`
}

type transactionOutcome string

const (
	executed  transactionOutcome = "executed"  // the reply is that of EXEC
	refused   transactionOutcome = "refused"   // the reply is the error of a step before EXEC
	changed   transactionOutcome = "changed"   // a check got another reply
	conflict  transactionOutcome = "conflict"  // a write would replace siblings that reads do not show
	contended transactionOutcome = "contended" // the key was written during every attempt
)

type transactionReply struct {
	Outcome transactionOutcome `json:"outcome"`
	Reply   json.RawMessage    `json:"reply,omitempty"`
}

// runTransaction watches the key, repeats the reads, and runs the commands between MULTI and EXEC if no reply differs
// and the key has no conflict.
func (a *api) runTransaction(r *http.Request, q transactionRequest) (transactionReply, error) {
	if err := checkRequest(q.DB, 0, q.Commands...); err != nil {
		return transactionReply{}, err
	}
	if q.Key == nil || len(q.Checks) > maxCommands {
		return transactionReply{}, fmt.Errorf("a transaction must have a key, and at most %d checks", maxCommands)
	}
	all := slices.Clone(q.Commands)
	for _, c := range q.Checks {
		if len(c.Args) == 0 {
			return transactionReply{}, errNoCommand
		}
		all = append(all, c.Args)
	}
	conn, err := callerOf(r).connect(r, q.DB, all...)
	if err != nil {
		return transactionReply{}, err
	}
	defer conn.close() // which discards an unfinished transaction
	for range transactionAttempts {
		if out, err := q.attempt(conn); err != nil || out.Outcome != contended {
			return out, err
		}
	}
	return transactionReply{Outcome: contended}, nil
}

// attempt sends each step only after the one before has succeeded. After a refused MULTI, a pipelined command would run
// unguarded.
func (q transactionRequest) attempt(conn *connection) (transactionReply, error) {
	steps := []check{{Args: command{[]byte("WATCH"), q.Key}}}
	steps = append(steps, q.Checks...)
	listsConflicts := len(steps)
	steps = append(steps, check{Args: command{[]byte("CONFLICTS"), []byte("GET"), q.Key}})
	steps = append(steps, check{Args: command{[]byte("MULTI")}})
	for _, args := range q.Commands {
		steps = append(steps, check{Args: args})
	}
	for i, step := range steps {
		isCheck := i > 0 && i <= len(q.Checks)
		switch reply, err := conn.run(step.Args, replyFormat{cut: 1, digest: isCheck}); {
		case err != nil:
			return transactionReply{}, err
		case reply.isError:
			return transactionReply{refused, reply.json}, nil
		case isCheck && reply.digest != step.Digest:
			return transactionReply{Outcome: changed}, nil
		case i == listsConflicts && !listsNoConflict(reply.json):
			return transactionReply{Outcome: conflict}, nil
		}
	}
	reply, err := conn.run(command{[]byte("EXEC")}, replyFormat{})
	if string(reply.json) == "null" {
		return transactionReply{Outcome: contended}, nil
	}
	return transactionReply{executed, reply.json}, err
}

// listsNoConflict reports whether a reply of CONFLICTS GET is a context and an empty list.
func listsNoConflict(reply json.RawMessage) bool {
	var parts [2]json.RawMessage
	return json.Unmarshal(reply, &parts) == nil && string(parts[1]) == "[]"
}
