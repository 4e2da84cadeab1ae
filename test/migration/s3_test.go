package migration

import (
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
)

// strictS3 stands before an S3 service. It refuses new objects without a KMS key, as a bucket policy does, and has
// outages.
type strictS3 struct {
	service http.Handler

	mu      sync.Mutex
	trigger string // a part of the method and URL of the request with which the next outage begins; "": none
	refuse  int    // how many more requests the outage lasts
}

// outageRequests is more than the ten attempts that the client library makes by default.
const outageRequests = 11

// behindStrictS3 returns a place whose requests pass through a strictS3.
func behindStrictS3(t *testing.T, place backupPlace) (backupPlace, *strictS3) {
	endpoint := slices.Index(place.flags, "--s3-endpoint") + 1
	service, err := url.Parse(place.flags[endpoint])
	must(t, err)
	s := &strictS3{service: httputil.NewSingleHostReverseProxy(service)}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	place.flags[endpoint] = server.URL
	return place, s
}

func (s *strictS3) planOutage(trigger string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trigger, s.refuse = trigger, 0
}

func (s *strictS3) isDown(r *http.Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.trigger != "" && strings.Contains(r.Method+" "+r.URL.String(), s.trigger) {
		s.trigger, s.refuse = "", outageRequests
	}
	s.refuse--
	return s.refuse >= 0
}

func (s *strictS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	creates := r.Method == http.MethodPut && !query.Has("uploadId") || query.Has("uploads")
	encrypted := r.Header.Get("X-Amz-Server-Side-Encryption") == "aws:kms" &&
		r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") == "backups"
	switch down := s.isDown(r); {
	case down && r.Method == http.MethodGet:
		w.WriteHeader(http.StatusServiceUnavailable)
	case down:
		panic(http.ErrAbortHandler) // closes the connection
	case creates != encrypted:
		w.WriteHeader(http.StatusForbidden)
	default:
		s.service.ServeHTTP(w, r)
	}
}

func TestBackupThroughAnS3WithOutagesAndEncryption(t *testing.T) {
	t.Parallel() // it mostly waits
	place, s3 := behindStrictS3(t, s3Place(t))
	c := startCluster(t, 1)
	value := make([]byte, 17<<20)                  // two parts
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // it never fails
	c.do(0, "SET", "large", value)
	run := func(status int, args ...string) string {
		t.Helper()
		return runShoal(t, status, place.args(append(args, "--at", c.Addr)...)...)
	}
	wantOutput(t, run(1, "backup"), "Access Denied", "--s3-sse")
	wantOutput(t, run(2, "backup", "--s3-sse", "rot13"), "AES256 or aws:kms")

	s3.planOutage("GET")
	wantOutput(t, run(1, "backup", "--retry-for", "1ms"), "raise --retry-for")

	s3.planOutage("partNumber=2")
	output := run(0, "backup", "--s3-sse", "aws:kms", "--s3-sse-kms-key", "backups")
	wantOutput(t, output, "S3 is unavailable", "1 key")

	c.do(0, "FLUSHALL")
	s3.planOutage("partition-")
	wantOutput(t, run(0, "restore"), "S3 is unavailable")
	if c.do(0, "GET", "large") != string(value) {
		t.Error("the restored value differs")
	}
}
