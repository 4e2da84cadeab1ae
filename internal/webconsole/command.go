package webconsole

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"shoal/ring"
)

// maxCommands is the length of a pipeline, of a transaction, and of its list of checks.
const maxCommands = 256

var errNoCommand = errors.New("args must begin with the name of a command")

// command is a name and its arguments. In JSON it is an array of at least one argument.
type command [][]byte

func (c *command) UnmarshalJSON(raw []byte) error {
	var args []argument
	if err := json.Unmarshal(raw, &args); err != nil {
		return err
	}
	if len(args) == 0 {
		return errNoCommand
	}
	*c = make(command, len(args))
	for i, a := range args {
		(*c)[i] = a
	}
	return nil
}

// argument is a JSON string, or any bytes as {"base64": "..."}.
type argument []byte

func (a *argument) UnmarshalJSON(raw []byte) error {
	var text *string
	if json.Unmarshal(raw, &text) == nil && text != nil {
		*a = []byte(*text)
		return nil
	}
	var b binary
	if json.Unmarshal(raw, &b) != nil || b.Bytes == nil {
		return errors.New(`an argument must be a string or {"base64": "..."}`)
	}
	if b.Length != 0 {
		return errors.New("an argument is only the beginning of a longer string")
	}
	*a = b.Bytes
	return nil
}

// checkRequest validates the fields that requests for commands share.
func checkRequest(db, cut int, commands ...command) error {
	switch {
	case len(commands) == 0 || len(commands) > maxCommands:
		return fmt.Errorf("a request must have from 1 to %d commands", maxCommands)
	case len(commands[0]) == 0: // the field is missing
		return errNoCommand
	case db < 0 || db >= ring.Databases:
		return fmt.Errorf("db must be a number from 0 to %d", ring.Databases-1)
	case cut < 0:
		return errors.New("cut must not be negative")
	}
	return nil
}

type commandRequest struct {
	Args command `json:"args"`
	DB   int     `json:"db"`
	Cut  int     `json:"cut"`  // the longest string to return whole, in bytes; 0: no limit
	Node string  `json:"node"` // "": the one that serves the console

	Digest   bool `json:"digest"`   // also return the digest of the reply, for a transaction's check
	Statuses bool `json:"statuses"` // return a simple string as {"status": "..."}
}

type commandReply struct {
	Reply  json.RawMessage `json:"reply"`
	Digest string          `json:"digest,omitempty"`
}

// runCommand runs one command.
func (a *api) runCommand(r *http.Request, q commandRequest) (out commandReply, err error) {
	if err := checkRequest(q.DB, q.Cut, q.Args); err != nil {
		return out, err
	}
	c := callerOf(r)
	if q.Node != "" {
		if c.node, err = a.find(q.Node); err != nil {
			return out, err
		}
	}
	conn, err := c.connect(r, q.DB, q.Args)
	if err != nil {
		return out, err
	}
	defer conn.close()
	reply, err := conn.run(q.Args, replyFormat{cut: q.Cut, digest: q.Digest, statuses: q.Statuses})
	return commandReply{reply.json, reply.digest}, err
}

type pipelineRequest struct {
	Commands []command `json:"commands"`
	DB       int       `json:"db"`
	Cut      int       `json:"cut"`
}

type pipelineReply struct {
	Replies []json.RawMessage `json:"replies"`
}

// runPipeline runs several commands, each of which may fail by itself.
func (a *api) runPipeline(r *http.Request, q pipelineRequest) (out pipelineReply, err error) {
	if err := checkRequest(q.DB, q.Cut, q.Commands...); err != nil {
		return out, err
	}
	conn, err := callerOf(r).connect(r, q.DB, q.Commands...)
	if err != nil {
		return out, err
	}
	defer conn.close()
	out.Replies, err = conn.runAll(q.Commands, replyFormat{cut: q.Cut})
	return out, err
}
