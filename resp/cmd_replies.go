package resp

import (
	"errors"

	"shoal/internal/catalog"
	"shoal/internal/wire"
)

// writeFailure writes the error of a result that is not OK, and reports whether it did.
func writeFailure(w *Writer, r wire.Result) bool {
	text := errOfResult(&r)
	if text != "" {
		w.Error(text)
	}
	return text != ""
}

// changeErrorText is the reply to a failed change of users, libraries or policies.
func changeErrorText(err error) string {
	if errors.As(err, new(catalog.UncertainError)) {
		return err.Error()
	}
	return "ERR " + err.Error()
}
