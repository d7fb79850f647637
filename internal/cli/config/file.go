package config

import (
	"carbonio-check/machine"
	"carbonio-check/platform/text"
)

// maxConfigFileBytes limits the size of a configuration file.
const maxConfigFileBytes = 1 << 20

// A File is a configuration file that has been read but not parsed.
type File struct {
	Path    string
	Content []byte
	// Raw is the content before its conversion to UTF-8.
	Raw string
	// Unprotected describes how other users could have changed the file on the machine where it was read.
	// It is empty if they could not.
	Unprotected string

	// IsFromSudoCaller is set if the user who called sudo on this machine supplied the file.
	// The commands that the file configures may then be programs which that user owns.
	IsFromSudoCaller bool
	// untrustedOwner is the ID of the file's owner, unless that is root, the current user or the caller of sudo.
	untrustedOwner string
}

// ReadFiles returns the files at paths without parsing them. It skips empty paths.
func ReadFiles(paths []string) ([]File, error) {
	var files []File
	for _, path := range paths {
		if path == "" {
			continue
		}

		content, owner, err := readWithOwner(path)
		if err != nil {
			return nil, err
		}

		file := File{Path: path, Content: []byte(text.DecodeToUTF8(content)), Raw: content}
		file.setTrustFromOwner(owner)
		files = append(files, file)
	}
	return files, nil
}

// readWithOwner returns the content of a file and the ID of the file's owner. It takes both from the same open file.
// Otherwise an attacker could swap a link between the two reads, and make untrusted content appear to have a trusted
// owner.
func readWithOwner(path string) (content, ownerUID string, err error) {
	file, err := text.OpenRegularFile(path)
	if err != nil {
		return "", "", err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return "", "", err
	}

	content, err = text.ReadLimited(path, file, maxConfigFileBytes)
	if err := text.RejectCompressed(path, content); err != nil {
		return "", "", err
	}
	return content, machine.OwnerUID(info), err
}

// setTrustFromOwner records whether an untrusted user owns the configuration file or could have changed it. That
// decides which commands and secrets the file may name. Root and the current user are always trusted. The user who
// called sudo is trusted only if that user owns the file.
func (f *File) setTrustFromOwner(ownerUID string) {
	var trustedUIDs []string
	if ownerUID == machine.SudoCallerUID() {
		f.IsFromSudoCaller = true
		trustedUIDs = append(trustedUIDs, ownerUID)
	}

	if !machine.IsTrustedUser(ownerUID, trustedUIDs...) {
		f.untrustedOwner = ownerUID
	}

	if err := machine.VerifyProtected(f.Path, trustedUIDs...); err != nil {
		f.Unprotected = err.Error()
	} else if f.untrustedOwner != "" {
		f.Unprotected = f.Path + " was replaced while it was being read"
	}
}
