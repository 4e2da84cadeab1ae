package script

import "testing"

// FuzzDecoders passes arbitrary input to the libraries. They must return or raise an error, and never panic.
func FuzzDecoders(f *testing.F) {
	for _, seed := range []string{
		`{"a":[1,2.5e3,"\u00e9\ud83d\ude00",null,true]}`, `[[[[`, `"\`, "\x93\x01\xa1a\xc0", "\xdf\xff\xff\xff\xff",
		"\xdd\xff\xff\xff\xff\x01", "\xdb\xff\xff\xff\xff",
		"%b()", "[^%a-z]+", "%f[%w]", "(()", "i16!8bs", "%5.2f%s%q", "c0", "0x1p", "-nan",
	} {
		f.Add(seed)
	}
	m := NewMachine()
	p, err := Compile([]byte(`local s = ARGV[1]
		for _, f in ipairs({cjson.decode, cmsgpack.unpack, tonumber, loadstring, redis.sha1hex,
			function(s) return struct.unpack(s, s) end, function(s) return struct.pack(s, 1, 2, 3) end, function(s) return struct.size(s) end,
			function(s) return ('some text (with) 12'):find(s) end, function(s) return s:gsub(s, s) end, function(s) return string.format(s, 1, 'a', 2) end}) do
			pcall(f, s)
		end
		return 'on'`))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, s string) {
		reply, aborted := m.Run(&Run{Program: p, Args: bytesOf(s), Limits: Limits{Steps: 1e6, Bytes: 1 << 24}})
		if string(reply.Value) != "on" && !(aborted && (m.ended == errSteps || m.ended == errBytes)) {
			t.Errorf("got %q %s", reply.Value, reply.Err)
		}
	})
}
