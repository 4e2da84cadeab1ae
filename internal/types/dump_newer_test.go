package types

import (
	"encoding/hex"
	"testing"
)

// Redis 7.2 introduced the encodings of these payloads, which Redis 7.4 dumped.
func TestRestoreReadsSetsAndStreamsOfNewerRedis(t *testing.T) {
	s := newStore(t)
	for key, text := range map[string]string{
		"s": "141414000000030084706561720507018366696704ff0c001e937a252f356b81",
		"x": "15011000000000000000010000000000000001c33238073800000016000201400007816602000102010020010581610204" +
			"01032014200a0062200a801720220767028163020601ff0203010101020103010167010181ffffffffffffffff01000000" +
			"0000000001000000000000000173e4f2b3a2010000010203616e6e73e4f2b3a201000073e4f2b3a2010000010000000000" +
			"000001000000000000000103626f6274e4f2b3a2010000ffffffffffffffff000c001a0ec5be077d1953",
	} {
		payload, _ := hex.DecodeString(text)
		if got := s.do("restore", key, "0", string(payload)); got != "OK" {
			t.Fatalf("%s: %s", key, got)
		}
	}
	s.script(`
		smembers s => [pear 7 fig]
		xrange x - + => [[1-1 [f a]] [3-1 [g c]]]
		xpending x g => [1 1-1 1-1 [[ann 1]]]
	`)
	// Redis refuses a payload whose version is newer than its own.
	for key, version := range map[string]byte{"s": 9, "x": 10} {
		if dump := s.try("dump", key).Reply.Value; dump[len(dump)-10] != version {
			t.Errorf("%s is dumped as version %d, want %d", key, dump[len(dump)-10], version)
		}
	}
}
