package certificate

import (
	"context"
	"io/fs"

	"carbonio-check/checks"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/remedy/permissions"
)

// A fileAccessDenial is a file or directory whose permissions keep the user zextras from reading a file.
type fileAccessDenial struct {
	// File is the file that zextras cannot read.
	File string `json:"file"`
	// DeniedAt is the path with the restrictive permissions, either the file itself or a directory above it.
	DeniedAt string      `json:"at"`
	Mode     fs.FileMode `json:"mode"`
	// Owner is the numeric user and group, such as "0:0".
	Owner string `json:"owner"`
	// Target is where DeniedAt leads.
	Target permissions.Target `json:"target,omitzero"`
}

// nonRootProgramsByPurpose maps a certificate's purpose to the program that reads the certificate and its key as the
// user zextras. See carbonio-nginx.service and carbonio-openldap.service in carbonio-thirds. Postfix reads its files as
// root.
var nonRootProgramsByPurpose = map[certPurpose]string{
	purposeToBeDeployed: "zmcertmgr",
	purposeLDAP:         "slapd",
	purposeProxy:        "nginx",
	purposeMailDomain:   "nginx",
	purposeCertbot:      "nginx",
}

// findAccessDenial returns the first file that the user zextras cannot read, with the path whose permissions deny
// access. It returns nil if zextras can read every file, or if that user does not exist.
func findAccessDenial(ctx context.Context, host checks.Host, files ...string) *fileAccessDenial {
	user, exists := localuser.Find(host, "zextras")
	if !exists {
		return nil
	}

	for _, file := range files {
		if file == "" {
			continue
		}
		if barrier, found := user.FindBarrier(host.Files, file); found && !canZextrasRead(ctx, host, file) {
			return &fileAccessDenial{
				File:     file,
				DeniedAt: barrier.Path,
				Mode:     barrier.Mode,
				Owner:    barrier.UID + ":" + barrier.GID,
				Target:   permissions.ObserveBehind(host.Files, barrier.Path, file),
			}
		}
	}
	return nil
}

// canZextrasRead reports whether "test -r" succeeds as the user zextras. An ACL may grant access that the mode denies.
func canZextrasRead(ctx context.Context, host checks.Host, file string) bool {
	if host.Zextras == nil {
		return false
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	_, err := host.Zextras(ctx, "test", "-r", file)
	return err == nil
}
