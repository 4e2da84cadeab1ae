package resp

import "shoal/internal/wire"

// writeFailure answers a result that is not OK.
func writeFailure(w *Writer, r wire.Result) bool {
	text := errOfResult(&r)
	if text != "" {
		w.Error(text)
	}
	return text != ""
}
