package webconsole

import (
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
)

const maxRequestBytes = 1 << 20

// refusal is an error with its HTTP status. Any other error is the client's mistake.
type refusal struct {
	status int
	text   string
}

func (r refusal) Error() string { return r.text }

func refuse(status int, text string) error { return refusal{status, text} }

// endpoint makes a handler of a function from one JSON object to another.
func endpoint[In, Out any](f func(*http.Request, In) (Out, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := decode(w, r, &in); err != nil {
			fail(w, err)
		} else if out, err := f(r, in); err != nil {
			fail(w, err)
		} else {
			respond(w, http.StatusOK, out)
		}
	})
}

func decode[T any](w http.ResponseWriter, r *http.Request, into *T) error {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		return refuse(http.StatusUnsupportedMediaType, "the request must have the Content-Type application/json")
	}
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes))
	d.DisallowUnknownFields()
	switch err := d.Decode(into); {
	case errors.As(err, new(*http.MaxBytesError)):
		return refuse(http.StatusRequestEntityTooLarge, "the request is larger than 1 MiB: use redis-cli")
	case err != nil:
		return fmt.Errorf("the request is malformed: %w", err)
	}
	return nil
}

func fail(w http.ResponseWriter, err error) {
	r := refusal{status: http.StatusBadRequest}
	errors.As(err, &r)
	respond(w, r.status, map[string]string{"error": err.Error()})
}

func respond[T any](w http.ResponseWriter, status int, body T) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client went away
}
