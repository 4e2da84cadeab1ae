package webconsole

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	maxReplyBytes = 8 << 20   // as JSON
	maxReplyLine  = 64 << 10  // of an error or a simple string
	maxReplyDepth = 64        // of nested arrays
	maxExactInt   = 1<<53 - 1 // JavaScript rounds larger numbers
)

var (
	errReplyTooLarge = errors.New("the command ran, but its reply is too large for the console (8 MiB): use redis-cli")
	errNotRESP2      = errors.New("the reply is not RESP2")
)

// binary is a string that JSON cannot hold as text, or the beginning of a long one.
type binary struct {
	Bytes  []byte `json:"base64"`
	Length int    `json:"length,omitempty"` // of the whole string, if Bytes is not all of it
}

// replyFormat says how to translate a reply.
type replyFormat struct {
	cut      int  // the most bytes of each string; 0: no limit
	used     int  // the share of maxReplyBytes that earlier replies have taken
	digest   bool // compute the digest
	statuses bool // keep simple strings apart from bulk strings
}

// translation is a reply as JSON.
type translation struct {
	json    json.RawMessage
	isError bool
	digest  string // SHA-256 of the whole reply, including what was cut
}

// translateReply reads one RESP2 reply.
func translateReply(from *bufio.Reader, f replyFormat) (translation, error) {
	first, err := from.Peek(1)
	if err != nil {
		return translation{}, err
	}
	result := translation{isError: first[0] == '-'}
	t, sum := translator{replyFormat: f, in: from, seen: io.Discard}, sha256.New()
	if f.digest {
		t.seen = sum
	}
	err = t.value(0)
	result.json = t.out
	if f.digest {
		result.digest = hex.EncodeToString(sum.Sum(nil))
	}
	return result, err
}

type translator struct {
	replyFormat
	in   *bufio.Reader
	seen io.Writer // gets every byte that is read, and never fails
	out  []byte
}

// room is how many more bytes of JSON fit.
func (t *translator) room() int { return maxReplyBytes - t.used - len(t.out) }

func (t *translator) value(depth int) error {
	line, err := t.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) || depth > maxReplyDepth {
		return errReplyTooLarge
	} else if err != nil {
		return err
	}
	_, _ = t.seen.Write(line)
	kind, text := line[0], strings.TrimSuffix(string(line[1:]), "\r\n")
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case kind == '+' && t.statuses:
		return emit(t, map[string]string{"status": text})
	case kind == '+':
		return t.text([]byte(text))
	case kind == '-':
		return emit(t, map[string]string{"error": text})
	case err != nil:
		return errNotRESP2
	case kind == ':' && (n > maxExactInt || n < -maxExactInt):
		return emit(t, map[string]string{"integer": text})
	case kind == ':':
		return emit(t, n)
	case n < 0:
		return t.append([]byte("null"))
	case kind == '$':
		return t.bulk(int(n))
	case kind == '*':
		return t.array(n, depth)
	}
	return errNotRESP2
}

func (t *translator) array(length int64, depth int) error {
	t.out = append(t.out, '[')
	for i := range length {
		if i > 0 {
			t.out = append(t.out, ',')
		}
		if err := t.value(depth + 1); err != nil {
			return err
		}
	}
	return t.append([]byte("]"))
}

func (t *translator) bulk(length int) error {
	keep := length
	if t.cut > 0 {
		keep = min(length, t.cut)
	}
	if keep > t.room() {
		return errReplyTooLarge
	}
	b := make([]byte, keep)
	if _, err := io.ReadFull(t.in, b); err != nil {
		return err
	}
	_, _ = t.seen.Write(b)
	if _, err := io.CopyN(t.seen, t.in, int64(length-keep+len("\r\n"))); err != nil {
		return err
	}
	if keep < length {
		return emit(t, binary{b, length})
	}
	return t.text(b)
}

func (t *translator) text(b []byte) error {
	if utf8.Valid(b) {
		return emit(t, string(b))
	}
	return emit(t, binary{Bytes: b})
}

func emit[T string | int64 | binary | map[string]string](t *translator, v T) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return t.append(raw)
}

func (t *translator) append(raw []byte) error {
	if len(raw) > t.room() {
		return errReplyTooLarge
	}
	t.out = append(t.out, raw...)
	return nil
}
