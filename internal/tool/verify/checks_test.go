package verify

import (
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"time"
)

// serverError is an error reply, as go-redis reports one.
type serverError string

func (e serverError) Error() string { return string(e) }
func (serverError) RedisError()     {}

func TestOnlyAGuaranteedFailureCountsAsARefusal(t *testing.T) {
	for err, want := range map[error]outcome{
		nil:                                   acknowledged,
		serverError("NOREPLICAS too few"):     refused,
		errOtherSide:                          refused,
		&net.OpError{Op: "dial", Err: io.EOF}: refused,
		&net.OpError{Op: "read", Err: io.EOF}: unknown,
		serverError("UNCERTAIN timeout"):      unknown,
		errors.New("NOREPLICAS not a reply"):  unknown,
	} {
		if got := outcomeOf(err); got != want {
			t.Errorf("%v: outcome %d, want %d", err, got, want)
		}
	}
}

func wantResult(t *testing.T, name string, r result, summary string, anomalies int) {
	t.Helper()
	if r.summary() != summary || r.anomalies != anomalies {
		t.Errorf("%s: %s and %d anomalies, want %s and %d", name, r.summary(), r.anomalies, summary, anomalies)
	}
	if (r.violations.count == 0) != (len(r.violations.examples) == 0) || len(r.violations.examples) > maxExamples {
		t.Errorf("%s: %d violations with the examples %q", name, r.violations.count, r.violations.examples)
	}
}

func TestCheckWrites(t *testing.T) {
	sets := []outcome{acknowledged, unknown, refused}
	for _, c := range []struct {
		name   string
		values map[int]string
		want   string
	}{
		{"an unknown write is absent", map[int]string{0: "value 0"}, "0 lost"},
		{"an unknown write is present", map[int]string{0: "value 0", 1: "value 1"}, "0 lost"},
		{"an acknowledged write is absent", map[int]string{1: "value 1"}, "1 lost"},
		{"a refused write is present", map[int]string{0: "value 0", 2: "value 2"}, "0 lost, 1 wrong"},
		{"values are swapped", map[int]string{0: "value 1", 1: "value 0"}, "0 lost, 2 wrong"},
	} {
		wantResult(t, c.name, checkWrites(sets, c.values), c.want, 0)
	}
	r := checkWrites(append(slices.Repeat([]outcome{acknowledged}, 1200), refused, refused, unknown), nil)
	wantResult(t, "everything is lost", r, "1,200 lost", 0)
	if r.outcomes != [3]int{acknowledged: 1200, refused: 2, unknown: 1} {
		t.Errorf("outcomes %v", r.outcomes)
	}
}

func TestCheckCounters(t *testing.T) {
	increments := []increment{
		{0, acknowledged, 1}, {0, acknowledged, 2}, {0, acknowledged, 2}, {0, unknown, 0}, {0, refused, 0},
		{0, refused, 0}, {1, acknowledged, 1},
	}
	for _, c := range []struct {
		name   string
		values map[int]string
		want   string
	}{
		{"without the unknown increment", map[int]string{0: "3", 1: "1"}, "0 lost"},
		{"with it", map[int]string{0: "4", 1: "1"}, "0 lost"},
		{"the last writer won", map[int]string{0: "2", 1: "1"}, "1 lost"},
		{"a counter is gone", map[int]string{1: "1"}, "3 lost"},
		{"a refused increment counts", map[int]string{0: "5", 1: "1"}, "0 lost, 1 wrong"},
		{"errors do not cancel out", map[int]string{0: "2", 1: "2"}, "1 lost, 1 wrong"},
		{"not a number", map[int]string{0: "3", 1: "x"}, "0 lost, 1 wrong"},
	} {
		wantResult(t, c.name, checkCounters(increments, c.values), c.want, 1)
	}
}

func TestCheckLocks(t *testing.T) {
	held := func(lock int, asked, granted, released int64) lockAttempt {
		return lockAttempt{lock, acknowledged, time.UnixMilli(asked), time.UnixMilli(granted), time.UnixMilli(released)}
	}
	ttl := lockTTL.Milliseconds()
	for _, c := range []struct {
		name     string
		attempts []lockAttempt
		want     string
	}{
		{"one after the other", []lockAttempt{held(0, 40, 60, 90), held(0, 0, 10, 50)}, "0 held twice"},
		{"different locks", []lockAttempt{held(0, 0, 10, 50), held(1, 0, 10, 50)}, "0 held twice"},
		{"an overlap", []lockAttempt{held(0, 20, 30, 90), held(0, 0, 10, 50)}, "1 held twice"},
		{"two within one", []lockAttempt{held(0, 0, 1, 99), held(0, 5, 10, 20), held(0, 25, 30, 40)}, "2 held twice"},
		{"a holder outlives the TTL", []lockAttempt{held(0, 0, 10, 2*ttl), held(0, ttl, ttl+1, ttl+9)}, "0 held twice"},
		{"a late reply", []lockAttempt{held(0, 0, ttl+5, ttl+9), held(0, ttl, ttl+1, ttl+9)}, "0 held twice"},
		{"no reply", []lockAttempt{held(0, 0, 10, 50), {outcome: unknown, asked: time.UnixMilli(20)}}, "0 held twice"},
	} {
		wantResult(t, c.name, checkLocks(c.attempts), c.want, 0)
	}
}

func TestCheckQueues(t *testing.T) {
	pushes := []outcome{acknowledged, acknowledged, unknown, refused}
	for _, c := range []struct {
		name            string
		delivered, left []string
		want            string
		anomalies       int
	}{
		{"delivered or waiting", []string{"job:0"}, []string{"job:1"}, "0 lost", 0},
		{"an unknown push arrived", []string{"job:0", "job:1", "job:2"}, nil, "0 lost", 0},
		{"delivered and not yet removed", []string{"job:0", "job:1"}, []string{"job:1"}, "0 lost", 0},
		{"delivered three times", []string{"job:0", "job:0", "job:1", "job:0"}, nil, "0 lost", 1},
		{"a duplicate hides no loss", []string{"job:0", "job:0"}, nil, "1 lost", 1},
		{"a refused push arrived", []string{"job:0", "job:1"}, []string{"job:3"}, "0 lost, 1 wrong", 0},
		{"a job that nobody pushed", []string{"job:0", "job:1", "job:9"}, nil, "0 lost, 1 wrong", 0},
	} {
		wantResult(t, c.name, checkQueues(pushes, c.delivered, c.left), c.want, c.anomalies)
	}
}
