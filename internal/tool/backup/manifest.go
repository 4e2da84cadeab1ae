package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"shoal/internal/snapshot"
	"shoal/ring"
)

// format numbers the layout of a backup. It rises when an earlier release would misread a new backup.
const format = 1

const (
	manifestFile = "manifest.json"
	catalogFile  = "catalog.zst"

	maxManifestBytes = 32 << 20  // enough for one partition per slot
	maxCatalogBytes  = 256 << 20 // uncompressed
	maxCount         = 1 << 44   // of the keys or bytes in a file, so that no sum overflows
)

func partitionFile(partition int) string { return fmt.Sprintf("partition-%05d.zst", partition) }

// Manifest describes a complete backup.
type Manifest struct {
	Release    string           `json:"release"` // of the program that wrote it
	Cluster    snapshot.Cluster `json:"cluster"`
	Began      time.Time        `json:"began"`
	Ended      time.Time        `json:"ended"`
	Libraries  int              `json:"libraries"`
	Users      int              `json:"users"`
	Policies   int              `json:"policies,omitempty"`
	Catalog    File             `json:"catalog"`
	Partitions []Partition      `json:"partitions"`
}

// File describes a compressed file.
type File struct {
	Bytes    int64  `json:"bytes"`
	RawBytes int64  `json:"raw_bytes"` // uncompressed
	SHA256   string `json:"sha256"`    // of the compressed bytes
}

// Partition describes the file of a partition.
type Partition struct {
	snapshot.Header
	File
	Keys map[int]int64 `json:"keys,omitempty"` // by database
	// Missing means that no owner was reachable. The partition is partial and has no file.
	Missing bool `json:"missing,omitempty"`
}

// Keys counts the keys of all databases.
func (m *Manifest) Keys() (n int64) {
	for _, p := range m.Partitions {
		for _, keys := range p.Keys {
			n += keys
		}
	}
	return n
}

// Bytes is the size of the files, without the manifest.
func (m *Manifest) Bytes() int64 {
	n := m.Catalog.Bytes
	for _, p := range m.Partitions {
		n += p.Bytes
	}
	return n
}

// Partial counts the partitions that may lack acknowledged writes, and those among them that are missing altogether.
func (m *Manifest) Partial() (partial, missing int) {
	for _, p := range m.Partitions {
		if p.Partial {
			partial++
		}
		if p.Missing {
			missing++
		}
	}
	return partial, missing
}

// BehindSites counts the partitions that may lack writes of other sites.
func (m *Manifest) BehindSites() (n int) {
	for _, p := range m.Partitions {
		if p.BehindSite {
			n++
		}
	}
	return n
}

// IsGood reports whether the backup is neither partial nor behind other sites.
func (m *Manifest) IsGood() bool {
	partial, _ := m.Partial()
	return partial == 0 && m.BehindSites() == 0
}

// IsOnlyBehind reports whether the backup is behind other sites, and not partial.
func (m *Manifest) IsOnlyBehind() bool {
	partial, _ := m.Partial()
	return partial == 0 && m.BehindSites() > 0
}

// envelope is the manifest's file. Every format keeps the field "format".
type envelope struct {
	Format int             `json:"format"`
	SHA256 string          `json:"sha256"` // of Backup without white space
	Backup json.RawMessage `json:"backup"`
}

func checksum(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

func (m *Manifest) encode(w io.Writer) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	out := json.NewEncoder(w)
	out.SetIndent("", " ")
	return out.Encode(envelope{format, checksum(body), body})
}

// formatError is the format of a backup that a later release wrote.
type formatError int

func (e formatError) Error() string {
	return fmt.Sprintf("the backup has format %d, and this release reads only format %d: use a newer shoal", e, format)
}

func decodeManifest(text []byte) (*Manifest, error) {
	var version struct {
		Format int `json:"format"`
	}
	if json.Unmarshal(text, &version) == nil && version.Format > format {
		return nil, formatError(version.Format)
	}
	var e envelope
	var body bytes.Buffer
	if err := json.Unmarshal(text, &e); err != nil {
		return nil, err
	}
	if e.Format != format || json.Compact(&body, e.Backup) != nil {
		return nil, errors.New("it is not the manifest of a shoal backup")
	}
	if checksum(body.Bytes()) != e.SHA256 {
		return nil, errChecksum
	}
	m := new(Manifest)
	if err := json.Unmarshal(e.Backup, m); err != nil {
		return nil, err
	}
	if err := m.check(); err != nil {
		return nil, err
	}
	return m, nil
}

func (m *Manifest) check() error {
	if n := len(m.Partitions); n == 0 || n > ring.Slots || n != m.Cluster.Partitions {
		return fmt.Errorf("it lists %d of %d partitions", n, m.Cluster.Partitions)
	}
	if !m.Catalog.plausible() || m.Catalog.RawBytes > maxCatalogBytes {
		return errors.New("the size of the catalog is impossible")
	}
	for i, p := range m.Partitions {
		ok := p.Partition == i && p.plausible() && (!p.Missing || p.Partial && len(p.Keys) == 0)
		for db, keys := range p.Keys {
			ok = ok && 0 <= db && db < ring.Databases && 0 < keys && keys <= p.RawBytes
		}
		if !ok {
			return fmt.Errorf("the description of partition %d is impossible", i)
		}
	}
	return nil
}

func (f File) plausible() bool {
	return 0 <= f.Bytes && f.Bytes <= maxCount && 0 <= f.RawBytes && f.RawBytes <= maxCount
}
