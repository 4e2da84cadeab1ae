package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const amazonEndpoint = "https://s3.amazonaws.com"

// S3Options says how to reach an S3 service. Empty fields come from the AWS_ variables and files.
type S3Options struct {
	Endpoint        string // a URL, or a host that speaks HTTPS
	Region          string
	CredentialsFile string
	Profile         string
	// Role takes credentials from the role of the machine, task or pod. It is used only on request, because it sends
	// requests to the instance metadata service.
	Role bool

	Encryption string // that the service applies to new files: "AES256", "aws:kms", or "" for the bucket's default
	KMSKey     string // for "aws:kms"; "" is the service's default key

	RetryFor time.Duration // how long a request is repeated during an outage
	// Waiting, if not nil, is told why a request begins to be repeated, and for how long. Calls may be concurrent.
	Waiting func(cause error, limit time.Duration)
}

func openS3(location string, o S3Options) (Store, error) {
	name, prefix, _ := strings.Cut(location, "/")
	if err := s3utils.CheckValidBucketName(name); err != nil {
		return nil, fmt.Errorf("s3://%s: %w", location, err)
	}
	endpoint, err := o.endpoint()
	if err != nil {
		return nil, err
	}
	encryption, err := o.encryption()
	if err != nil {
		return nil, err
	}
	keys, err := o.credentials()
	if err != nil {
		return nil, err
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: keys, Secure: endpoint.Scheme == "https", MaxRetries: libraryAttempts,
		Region: cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	if err != nil {
		return nil, err
	}
	prefix = strings.TrimPrefix(path.Clean("/"+prefix), "/")
	return bucket{client, name, prefix, encryption, retrier{o.RetryFor, o.Waiting}}, nil
}

func (o S3Options) encryption() (encrypt.ServerSide, error) {
	switch {
	case o.Encryption == "aws:kms":
		return encrypt.NewSSEKMS(o.KMSKey, nil)
	case o.KMSKey != "":
		return nil, errors.New("--s3-sse-kms-key needs --s3-sse aws:kms")
	case o.Encryption == "AES256":
		return encrypt.NewSSE(), nil
	case o.Encryption != "":
		return nil, errors.New("--s3-sse must be AES256 or aws:kms")
	}
	return nil, nil
}

func (o S3Options) endpoint() (*url.URL, error) {
	text := cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), amazonEndpoint)
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("the S3 endpoint must have the form https://host[:port] or http://host[:port]")
	}
	return u, nil
}

// credentials come from the role, the file or the profile that the options name, and otherwise from the environment or
// the default files, in that order.
func (o S3Options) credentials() (*credentials.Credentials, error) {
	named := o.CredentialsFile != "" || o.Profile != ""
	switch {
	case o.Role && named:
		return nil, errors.New("--s3-role cannot be combined with a credentials file or a profile")
	case o.Role:
		return credentials.NewIAM(""), nil
	}
	keys := credentials.NewEnvAWS()
	if value, _ := keys.GetWithContext(nil); !named && !value.SignerType.IsAnonymous() {
		return keys, nil
	}
	keys = credentials.NewFileAWSCredentials(o.CredentialsFile, o.Profile)
	value, err := keys.GetWithContext(nil)
	switch {
	case err != nil && (named || !errors.Is(err, fs.ErrNotExist)):
		return nil, fmt.Errorf("cannot read the S3 credentials: %w", err)
	case value.AccessKeyID == "":
		return nil, errors.New("there are no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
			"or use --s3-credentials-file or --s3-role")
	}
	return keys, nil
}
