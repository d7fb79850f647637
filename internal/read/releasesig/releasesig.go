// Package releasesig describes whether a package manager accepts the signature of a repository's release file, and
// derives that from the status lines of gpgv.
package releasesig

import (
	"context"
	"time"
)

// A Result is the outcome of verifying one release file. Observations store it.
type Result struct {
	// Fault is empty if the package manager accepts the signature.
	Fault Fault `json:"fault,omitempty"`
	// KeyID identifies the key or subkey that made the signature, as apt prints it.
	KeyID string `json:"key_id,omitempty"`
	// Fingerprint identifies the primary key. It is empty unless the node has that key.
	Fingerprint string `json:"fingerprint,omitempty"`

	// Keyring is the file that holds the key, or that should hold it. It is empty if there is no such single file.
	Keyring      string       `json:"keyring,omitempty"`
	KeyringFault KeyringFault `json:"keyring_fault,omitempty"`
	// ImportedKeys is the directory in dnf's cache that holds the key. dnf never updates a key that it has imported.
	ImportedKeys string `json:"imported_keys,omitempty"`
	// Line is the line of apt's entry in its source list.
	Line int `json:"line,omitempty"`

	// ValidFrom and ValidUntil limit the time in which apt accepts the file. A zero value sets no limit.
	ValidFrom  time.Time `json:"valid_from,omitzero"`
	ValidUntil time.Time `json:"valid_until,omitzero"`
}

// A Fault is the reason why a package manager rejects a signature.
type Fault string

// The faults.
const (
	Unsigned         Fault = "unsigned"
	Malformed        Fault = "malformed"
	Mismatch         Fault = "mismatch"
	UnknownKey       Fault = "unknown-key"
	ExpiredKey       Fault = "expired-key"
	RevokedKey       Fault = "revoked-key"
	ExpiredSignature Fault = "expired-signature"
	WeakDigest       Fault = "weak-digest"
)

// A KeyringFault is the reason why a package manager gets no key from a keyring.
type KeyringFault string

// The faults of a keyring.
const (
	KeyringMissing    KeyringFault = "missing"
	KeyringEmpty      KeyringFault = "empty"
	KeyringUnreadable KeyringFault = "unreadable"
	KeyringMalformed  KeyringFault = "malformed"
	// KeyringUnavailable means that dnf cannot download the key.
	KeyringUnavailable KeyringFault = "unavailable"
)

// An AptRelease is a release file that was downloaded for apt.
type AptRelease struct {
	// BaseURL is the URL of the file's directory. It may hold a password.
	BaseURL string
	// SignaturePath is the file InRelease or Release.gpg. It is empty if the repository has neither.
	SignaturePath string
	// DataPath is the file Release. It is empty for InRelease, which includes its data.
	DataPath string
	// WorkDir is a directory that the verifier may create. It is removed with the downloads.
	WorkDir string
}

// An AptVerifier verifies a release file. It returns nil if apt needs no signature, or if apt's verdict is unknown.
type AptVerifier func(context.Context, AptRelease) *Result
