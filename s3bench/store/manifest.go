package store

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	manifestSchema   = "carbonio-check/manifest/v1"
	manifestName     = "manifest"
	maxManifestBytes = 4 << 10

	// runIDMetadataKey is the S3 user metadata key under which every object records the run that wrote it.
	runIDMetadataKey = "Carbonio-Check-Run"

	// keyTagLength is the number of hex digits in the tag at the end of a key, which proves the key's origin.
	keyTagLength = 16
)

var keyTagSuffixPattern = lazyregexp.New(`^-[0-9a-f]{16}$`)

var errInvalidManifest = errors.New("it is not the manifest of this run")

// A runManifest is the first object that a run writes. It holds a random value, the nonce. Every other key of the run
// ends in a tag, which is a few hex digits derived from the nonce.
//
// A key that someone else wrote below carbonio-check/<run ID>/ has no tag or a wrong tag. The objects that a killed run
// left behind can therefore be told from objects that merely look similar.
type runManifest struct {
	Schema  string    `json:"schema"`
	Run     string    `json:"run"`
	Nonce   string    `json:"nonce"`
	Started time.Time `json:"started"`
}

func newRunManifest(runID string) runManifest {
	return runManifest{
		Schema:  manifestSchema,
		Run:     runID,
		Nonce:   rand.Text(),
		Started: time.Now().UTC().Truncate(time.Second),
	}
}

// manifestKey returns the object key of a run's manifest.
func manifestKey(runID string) string { return RootPrefix + runID + "/" + manifestName }

// encodeJSON returns the content of the manifest object.
func (m runManifest) encodeJSON() []byte {
	encoded, _ := json.Marshal(m) // Marshal cannot fail for strings and the current time.
	return encoded
}

// objectKey returns the key for an object name: the run's prefix, the name, and a tag derived from the nonce.
func (m runManifest) objectKey(name string) string {
	mac := hmac.New(sha256.New, []byte(m.Nonce))
	mac.Write([]byte(m.Run + "/" + name))
	tag := hex.EncodeToString(mac.Sum(nil))[:keyTagLength]

	return RootPrefix + m.Run + "/" + name + "-" + tag
}

// ownsObjectKey reports whether the object key belongs to this manifest's run, with the correct tag at its end.
func (m runManifest) ownsObjectKey(key string) bool {
	_, name, ok := ParseKey(key)
	return ok && hmac.Equal([]byte(m.objectKey(name)), []byte(key))
}

// ParseKey returns the run ID and the object name in a key that has the format of a [Namespace] key.
// It does not verify the key's tag, because that takes the run's manifest.
func ParseKey(key string) (runID, name string, ok bool) {
	relativeKey, hasRootPrefix := strings.CutPrefix(key, RootPrefix)
	runID, taggedName, hasSlash := strings.Cut(relativeKey, "/")
	nameLength := len(taggedName) - keyTagLength - 1
	if !hasRootPrefix || !hasSlash || nameLength < 1 {
		return "", "", false
	}

	name, tagSuffix := taggedName[:nameLength], taggedName[nameLength:]
	if !runIDPattern.MatchString(runID) || !objectNamePattern.MatchString(name) {
		return "", "", false
	}
	if !keyTagSuffixPattern.MatchString(tagSuffix) {
		return "", "", false
	}
	return runID, name, true
}

// readManifest returns one version of a run's manifest, or the current one if versionID is empty.
// It returns errInvalidManifest if the object's metadata or content does not belong to that run.
func (s *Store) readManifest(ctx context.Context, runID, versionID string) (runManifest, error) {
	object, err := s.statVersion(ctx, manifestKey(runID), versionID)
	if err != nil {
		return runManifest{}, err
	}
	if object.UserMetadata[runIDMetadataKey] != runID {
		return runManifest{}, errInvalidManifest
	}

	body, _, err := s.getObject(ctx, manifestKey(runID), minio.GetObjectOptions{VersionID: versionID})
	if err != nil {
		return runManifest{}, err
	}
	defer body.Close()

	content, err := io.ReadAll(io.LimitReader(body, maxManifestBytes))
	if err != nil {
		return runManifest{}, err
	}

	var manifest runManifest
	err = json.Unmarshal(content, &manifest)
	if err != nil || manifest.Schema != manifestSchema || manifest.Run != runID || manifest.Nonce == "" {
		return runManifest{}, errInvalidManifest
	}
	return manifest, nil
}

// statVersion returns the metadata of one version of an object, or of the current one if versionID is empty.
func (s *Store) statVersion(ctx context.Context, key, versionID string) (minio.ObjectInfo, error) {
	ctx, trace := startCallRecord(ctx)
	object, err := s.client.StatObject(ctx, s.bucket, key, minio.StatObjectOptions{VersionID: versionID})
	return object, s.wrapError("head", trace, err)
}
