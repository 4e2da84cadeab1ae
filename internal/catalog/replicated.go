package catalog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
)

// Users, function libraries, merge policies and the times of saves are last-writer-wins maps, of which every node holds
// a full copy. Nodes exchange them as JSON arrays of entries. This file has what the maps share.

// revision is the part of an entry that decides which of two copies wins.
type revision struct {
	name string
	at   int64
	body []byte // nil in a tombstone
}

// supersedes orders two revisions of one name, in the same way on every node.
func (r revision) supersedes(old revision) bool {
	return cmp.Or(cmp.Compare(r.at, old.at), bytes.Compare(r.body, old.body)) > 0
}

type replicatedEntry interface{ revision() revision }

// digestOf hashes entries that are sorted by name. Two nodes have the same digest if they have the same revisions.
func digestOf[E replicatedEntry](sorted []E) string {
	h := sha256.New()
	var b []byte
	for _, e := range sorted {
		r := e.revision()
		b = append(binary.AppendUvarint(b[:0], uint64(len(r.name))), r.name...)
		b = binary.AppendUvarint(binary.AppendVarint(b, r.at), uint64(len(r.body)))
		h.Write(b)
		h.Write(r.body)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// missingFrom encodes the entries of ours that are absent from a peer's encoded list or newer. It returns nil if there
// are none.
func missingFrom[E replicatedEntry](ours []E, peer []byte) ([]byte, error) {
	var list, missing []E
	if err := json.Unmarshal(peer, &list); err != nil {
		return nil, err
	}
	theirs := make(map[string]revision, len(list))
	for _, e := range list {
		theirs[e.revision().name] = e.revision()
	}
	for _, e := range ours {
		if old, ok := theirs[e.revision().name]; !ok || e.revision().supersedes(old) {
			missing = append(missing, e)
		}
	}
	if missing == nil {
		return nil, nil
	}
	return encoded(missing), nil
}

// encoded returns plain data as JSON.
func encoded[T any](x T) []byte {
	raw, err := json.Marshal(x)
	if err != nil {
		panic(err) // strings, numbers and bytes always encode
	}
	return raw
}

// Publisher sends changed entries to the other nodes and waits for them. The error names the reachable nodes that did
// not confirm the change.
type Publisher func(entries []byte) error

// UncertainError reports a change that is in force on this node, but possibly not on disk or on all other nodes. No
// client retries its prefix.
type UncertainError struct{ cause error }

func (e UncertainError) Error() string {
	return "UNCERTAIN the change is in force on this node, but " + e.cause.Error() +
		"; it is retried in the background"
}

// publish completes a change that this node has applied. saveErr is the result of writing it to this node's disk. If
// entries is nil, nothing has changed, and saveErr is the reason or nil.
func (p Publisher) publish(entries []byte, saveErr error) error {
	if entries == nil {
		return saveErr
	}
	var err error
	if p != nil {
		err = p(entries)
	}
	if err = cmp.Or(saveErr, err); err != nil {
		return UncertainError{err}
	}
	return nil
}
