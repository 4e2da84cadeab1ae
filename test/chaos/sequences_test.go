package main

import (
	"reflect"
	"testing"
)

// Each answer to a client that is alone with its key follows from the answers before.
func TestSequenceRepliesArePredictable(t *testing.T) {
	s := sequence{key: "k"}
	for i, step := range []struct {
		q    request
		want string
	}{
		{request{verb: "GET"}, "nothing"}, {request{verb: "DEL"}, "0"}, {request{verb: "EXPIRE"}, "0"},
		{request{verb: "TTL"}, "-2"},
		{request{"SET", []any{"a"}, true}, "OK"}, {request{verb: "GET"}, "a"}, {request{verb: "EXISTS"}, "1"},
		{request{verb: "TTL"}, "-1"},
		{request{verb: "PERSIST"}, "0"}, {request{verb: "EXPIRE"}, "1"}, {request{verb: "TTL"}, "an hour"},
		{request{verb: "PERSIST"}, "1"},
		{request{"SET", []any{"b", "EX", hour}, true}, "OK"}, {request{verb: "TTL"}, "an hour"},
		{request{"SET", []any{"c"}, true}, "OK"},
		{request{verb: "TTL"}, "-1"}, {request{verb: "DEL"}, "1"}, {request{verb: "DEL"}, "0"},
		{request{verb: "EXISTS"}, "0"}, {request{verb: "PERSIST"}, "0"},
	} {
		want, then := s.answer(step.q)
		if want != step.want {
			t.Errorf("step %d, %s: %q, want %q", i+1, step.q.verb, want, step.want)
		}
		s = then
	}
}

func TestFieldsAreCheckedLikeKeys(t *testing.T) {
	for _, c := range []struct {
		q, want request
	}{
		{request{"SET", []any{"a", "EX", hour}, true}, request{"SET", []any{"a"}, true}},
		{request{"EXPIRE", []any{hour}, true}, request{verb: "GET"}},
		{request{verb: "DEL", writes: true}, request{verb: "DEL", writes: true}},
	} {
		if got := c.q.ofField(); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%v becomes %v", c.q, got)
		}
	}
}
