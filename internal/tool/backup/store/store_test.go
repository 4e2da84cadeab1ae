package store

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func writing(text string, err error) func(io.Writer) error {
	return func(w io.Writer) error {
		_, writeErr := io.WriteString(w, text)
		return errors.Join(writeErr, err)
	}
}

func TestADirectoryHasCompletePrivateFiles(t *testing.T) {
	ctx, d := t.Context(), Directory(filepath.Join(t.TempDir(), "new"))
	if err := d.Put(ctx, "a/b", writing("old", nil)); err != nil {
		t.Fatal(err)
	}
	if err := d.Put(ctx, "a/b", writing("torn", io.ErrUnexpectedEOF)); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
	content, _ := os.ReadFile(d.Locate("a/b"))
	if names, _ := d.List(ctx, "a"); len(names) != 1 || string(content) != "old" {
		t.Errorf("a failed write leaves %v and %q", names, content)
	}
	for _, name := range []string{"", "a", "a/b"} {
		if info, err := os.Stat(d.Locate(name)); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%q: %v, %v", name, info, err)
		}
	}
}

// mockS3 starts a server, and leaves it as the only one that the AWS variables and files name.
func mockS3(t *testing.T, handler http.HandlerFunc) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("AWS_REGION", "test-region")
}

func useStaticKeys(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "from-environment")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
}

func TestS3CredentialSources(t *testing.T) {
	var signature atomic.Value
	mockS3(t, func(w http.ResponseWriter, r *http.Request) {
		signature.Store(r.URL.Path + " " + r.Header.Get("Authorization"))
		http.NotFound(w, r)
	})
	if _, err := Open("s3://bucket", S3Options{}); err == nil || !strings.Contains(err.Error(), "no S3 credentials") {
		t.Errorf("without credentials: %v", err)
	}
	file := filepath.Join(t.TempDir(), "credentials")
	err := WriteFile(file, writing("[other]\naws_access_key_id = from-file\naws_secret_access_key = secret\n", nil))
	if err != nil {
		t.Fatal(err)
	}
	useStaticKeys(t)
	for key, o := range map[string]S3Options{
		"from-environment": {}, "from-file": {CredentialsFile: file, Profile: "other"},
	} {
		s, err := Open("s3://bucket//a/", o)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Get(t.Context(), "b")
		got := signature.Load().(string)
		if !errors.Is(err, fs.ErrNotExist) || !strings.HasPrefix(got, "/bucket/a/b ") ||
			!strings.Contains(got, "Credential="+key+"/") || !strings.Contains(got, "/test-region/") {
			t.Errorf("%s: sent %s, got %v", key, got, err)
		}
	}
}

func TestAnEmptyUploadHasALength(t *testing.T) {
	mockS3(t, func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength < 0 {
			w.WriteHeader(http.StatusLengthRequired)
		}
	})
	useStaticKeys(t)
	s, err := Open("s3://bucket", S3Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), "empty", writing("", nil)); err != nil {
		t.Error(err)
	}
}

func TestABrokenDownloadContinues(t *testing.T) {
	content := bytes.Repeat([]byte("0123456789"), 10_000)
	mockS3(t, func(w http.ResponseWriter, r *http.Request) {
		modified := time.Unix(1e9, 0)
		if r.Header.Get("Range") != "" {
			http.ServeContent(w, r, "", modified, bytes.NewReader(content))
			return
		}
		w.Header().Set("Last-Modified", modified.UTC().Format(http.TimeFormat))
		w.Header().Set("Content-Length", strconv.Itoa(len(content)))
		_, _ = w.Write(content[:12_345])
	})
	useStaticKeys(t)
	s, err := Open("s3://bucket", S3Options{})
	if err != nil {
		t.Fatal(err)
	}
	in, err := s.Get(t.Context(), "file")
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if got, err := io.ReadAll(in); err != nil || !bytes.Equal(got, content) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(content), err)
	}
}

func TestBadLocations(t *testing.T) {
	mockS3(t, http.NotFound)
	for location, want := range map[string]string{"": "is empty", "gs://a": "not supported", "s3://": "Bucket name"} {
		if _, err := Open(location, S3Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", location, err)
		}
	}
}
