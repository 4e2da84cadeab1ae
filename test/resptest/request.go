package resptest

import (
	"bufio"
	"fmt"
	"slices"
)

// Request encodes a command.
func Request(args ...string) []byte {
	b := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(arg), arg)
	}
	return b
}

// ReadRequest reads a command. The error is io.EOF only if the input ends before the first byte.
func ReadRequest(r *bufio.Reader) ([]string, error) {
	request, err := Read(r)
	if err != nil {
		return nil, err
	}
	notString := func(item Reply) bool { return item.Kind != '$' || item.Null }
	if request.Kind != '*' || request.Null || slices.ContainsFunc(request.Items, notString) {
		return nil, fmt.Errorf("not a request: %.200s", request)
	}
	args := make([]string, len(request.Items))
	for i, item := range request.Items {
		args[i] = item.Text
	}
	return args, nil
}
