package lua

import "testing"

func TestStringsConvertToNumbersAsInRedis(t *testing.T) {
	for text, want := range map[string]string{
		"007": "7", " 1\t\n": "1", "+1": "1", "-0": "-0", "1.": "1", ".5e1": "5", "1e400": "inf", "1e-400": "0",
		"0x1F": "31", "-0x10": "-16", "0x.8": "0.5", "0x1p-1": "0.5", "1234567890123456789": "1.2345678901235e+18",
		"-Infinity": "-inf", "NaN": "nan", "-nan(1a)": "-nan", "1\x00x": "1",

		"": "nil", " ": "nil", ".": "nil", "-": "nil", "--1": "nil", "- 1": "nil", "1 2": "nil", "1e": "nil",
		"0x": "nil", "0x1p": "nil", "0x_1": "nil", "1_0": "nil", "0b1": "nil", "infinit": "nil", "nan(": "nil",
		"\x001": "nil",
	} {
		got := Nil
		if n, ok := ParseNumber(text); ok {
			got = Number(n)
		}
		if show(got) != want {
			t.Errorf("%q is %s, want %s", text, show(got), want)
		}
	}
}
