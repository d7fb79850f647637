package repository

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/remedy/permissions"
)

// A keyFile is a file that an entry names as its signing key, or a file of apt's system-wide keyring.
type keyFile struct {
	Path    string `json:"path"`
	Missing bool   `json:"missing,omitempty"`
	// IsLink is set if Path is a symbolic link. The other fields then describe its target.
	IsLink bool `json:"link,omitempty"`
	// Mode is zero if the file's metadata could not be read.
	Mode fs.FileMode `json:"mode,omitempty"`
	// Target is set if other users may not read the file.
	Target permissions.Target `json:"target,omitzero"`
	// ClosedDir is the first directory on the file's path that other users may not enter.
	ClosedDir string `json:"closed,omitempty"`
	Size      int64  `json:"size"`
	// Head holds the file's first bytes, which show its format.
	Head []byte `json:"head,omitempty"`
	// HasZextrasID is set if the file contains the ID of Zextras' signing key.
	HasZextrasID bool `json:"zextras,omitempty"`
	// Fingerprints identifies the first few primary keys in the file. Release 0.3.0 did not record them.
	Fingerprints []string          `json:"fingerprints,omitempty"`
	ReadErr      checks.ProbeError `json:"unseen,omitzero"`
}

const (
	aptTrustedDir         = "/etc/apt/trusted.gpg.d"
	aptTrustedKeyringPath = "/etc/apt/trusted.gpg"

	maxKeyFiles  = 100
	keyHeadBytes = 40

	// armourHeader begins an OpenPGP public key in ASCII armour.
	armourHeader = "-----BEGIN PGP PUBLIC KEY BLOCK-----"

	// zextrasKeyID is the ID of Zextras' signing key, which is the end of the key's fingerprint.
	zextrasKeyID = "52FD40243E584A21"
)

// zextrasKeyIDBytes is the ID of Zextras' signing key in binary.
// A key that is not armoured contains these bytes in its self-signature (RFC 9580 §5.2.3.12).
var zextrasKeyIDBytes = []byte{0x52, 0xfd, 0x40, 0x24, 0x3e, 0x58, 0x4a, 0x21}

// readKeyFiles returns every key file that an entry names.
// If a Carbonio entry names no key, or names it by a fingerprint, the files of apt's system-wide keyring are included.
// So are the keyrings that the manual names, if they exist, because a remedy must know what they hold.
func readKeyFiles(host checks.Host, files []sourceFile) []keyFile {
	var keys []keyFile
	add := func(keyPath string) {
		isListed := slices.ContainsFunc(keys, func(key keyFile) bool { return key.Path == keyPath })
		if keyPath != "" && !isListed && len(keys) < maxKeyFiles {
			keys = append(keys, readKeyFile(host, keyPath))
		}
	}

	// The error is ignored, because the keys in a directory that cannot be listed could not be read either.
	systemKeyring, _ := listDir(host, aptTrustedDir)
	systemKeyring = append(systemKeyring[:min(len(systemKeyring), maxKeyFiles/2)], aptTrustedKeyringPath)

	for _, file := range files {
		for _, entry := range parseSourceFile(file.Path, file.Text) {
			for _, key := range entry.Keys {
				add(keyFilePath(key))
			}

			if entry.isCarbonio() && (len(entry.Keys) == 0 || slices.ContainsFunc(entry.Keys, isFingerprint)) {
				for _, keyPath := range systemKeyring {
					add(keyPath)
				}
			}
		}
	}

	for _, vendor := range []vendor{zextras, postgres} {
		if exists, _ := host.Exists(vendor.keyringPath); exists {
			add(vendor.keyringPath)
		}
	}
	return keys
}

// lacksGPG reports whether the machine is known to have apt but not gpg, as minimal images of Ubuntu do.
func lacksGPG(host checks.Host) bool {
	hasApt, _ := host.Exists("usr/bin/apt-get")
	hasGPG, err := host.Exists("usr/bin/gpg")
	return hasApt && !hasGPG && err == nil
}

// keyFilePath returns the local file that a value of signed-by or gpgkey names.
// It returns "" for a fingerprint, a remote URL, an embedded key, and a path with a variable that only dnf can expand.
func keyFilePath(key string) string {
	key = strings.TrimPrefix(key, "file://")
	if !strings.HasPrefix(key, "/") || strings.Contains(key, "$") {
		return ""
	}
	return path.Clean(key)
}

func readKeyFile(host checks.Host, keyPath string) keyFile {
	key := keyFile{Path: keyPath, IsLink: fix.ReadLinkTarget(host, keyPath) != "", ClosedDir: findInaccessibleDir(host, keyPath)}

	info, err := fs.Stat(host.Files, keyPath[1:])
	if errors.Is(err, fs.ErrNotExist) {
		key.Missing = true
		return key
	}
	if err != nil {
		key.ReadErr = checks.ClassifyError(err)
		return key
	}
	key.Mode = info.Mode()
	key.Size = info.Size()
	if key.Mode&0o004 == 0 {
		key.Target = permissions.Observe(host.Files, keyPath)
	}

	content, err := host.ReadFile(keyPath)
	if err != nil {
		key.ReadErr = checks.ClassifyError(err)
		return key
	}

	key.Head = []byte(content[:min(len(content), keyHeadBytes)])
	key.HasZextrasID = containsZextrasKeyID(content)
	key.Fingerprints = primaryFingerprints(dearmor(content))
	return key
}

// findInaccessibleDir returns the first directory on a file's path that other users may not enter, or "".
func findInaccessibleDir(host checks.Host, file string) string {
	for i, r := range file {
		if r != '/' || i == 0 {
			continue
		}

		info, err := fs.Stat(host.Files, file[1:i])
		if err == nil && info.IsDir() && info.Mode().Perm()&0o001 == 0 {
			return file[:i]
		}
	}
	return ""
}

// containsZextrasKeyID reports whether a binary or armoured keyring contains the ID of Zextras' signing key.
func containsZextrasKeyID(keyring string) bool {
	return bytes.Contains(dearmor(keyring), zextrasKeyIDBytes)
}

// dearmor returns the decoded blocks of an armoured OpenPGP key. It returns any other content unchanged.
func dearmor(content string) []byte {
	if !strings.Contains(content, armourHeader) {
		return []byte(content)
	}

	var decoded []byte
	for _, block := range strings.Split(strings.ReplaceAll(content, "\r\n", "\n"), armourHeader)[1:] {
		// The base64 data follows the blank line after the headers, and ends at the checksum or the closing line.
		_, body, _ := strings.Cut(block, "\n\n")
		body, _, _ = strings.Cut(body, "\n=")
		body, _, _ = strings.Cut(body, "\n-")

		if packets, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(body, "\n", "")); err == nil {
			decoded = append(decoded, packets...)
		}
	}
	return decoded
}
