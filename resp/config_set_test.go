package resp

import (
	"errors"
	"strconv"
	"strings"
	"testing"
)

func TestClientMemoryAsAPercentage(t *testing.T) {
	s := NewServer(Options{Backend: newCmdBackend()})
	for _, step := range []struct {
		set, shown string
		limit      int64
	}{
		{"maxmemory-clients 10%", "10%", 0}, {"maxmemory 1000000", "10%", 100_000},
		{"maxmemory-clients 5000", "5000", 5000}, {"maxmemory 2000000", "5000", 5000},
		{"maxmemory-clients 50%", "50%", 1_000_000},
	} {
		if err := s.SetConfig(strings.Fields(step.set)); err != nil {
			t.Fatal(err)
		}
		shown, limit := s.GetConfig([]string{"maxmemory-clients"})[0].Value, s.Settings().ClientMemory.Load()
		if shown != step.shown || limit != step.limit {
			t.Errorf("after %s: shown as %s, limit %d", step.set, shown, limit)
		}
	}
	for _, bad := range []string{"101%", "-1%", "%", "1.5%"} {
		if s.SetConfig([]string{"maxmemory-clients", bad}) == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
}

func TestAFailingParameterUndoesTheOthers(t *testing.T) {
	s, value := NewServer(Options{Backend: newCmdBackend()}), "old"
	s.Settings().NodeParameters = []Parameter{
		{Name: "good", Get: func() string { return value }, Parse: func(v string) (func() error, error) {
			return func() error { value = v; return nil }, nil
		}},
		{Name: "bad", Get: func() string { return "" }, Parse: func(string) (func() error, error) {
			return func() error { return errors.New("the disk is full") }, nil
		}},
	}
	err := s.SetConfig(strings.Fields("timeout 5 good new bad x"))
	if err == nil || !strings.HasSuffix(err.Error(), "'bad') - the disk is full") {
		t.Errorf("error: %v", err)
	}
	if value != "old" || s.Settings().IdleTimeout.Load() != 0 {
		t.Errorf("good is %s and timeout is %d", value, s.Settings().IdleTimeout.Load())
	}
}

func TestASharedValueRemembersTheFirstAndTheLatestConfiguredValues(t *testing.T) {
	var v SharedValue
	for i := range 20 {
		configured := strconv.Itoa(i)
		v = SharedValue{At: int64(i + 1), Configured: configured, Earlier: v.history(configured)}
	}
	if got := strings.Join(v.Earlier, " "); got != "0 12 13 14 15 16 17 18" {
		t.Errorf("the earlier values are %s", got)
	}
}
