// Package invocation describes how the program was started, so that a report can say what to type next.
package invocation

import (
	"crypto/sha256"
	"encoding/hex"
)

// InventoryPath is the name that a report suggests for a new inventory.
const InventoryPath = "inventory"

// An Invocation holds the facts about a command line that the observations lack. Any of them may be unknown.
type Invocation struct {
	// Program starts this program as the user did, such as "sudo ./carbonio-check", and is safe to paste.
	Program string
	// Command runs the same checks again, and is safe to paste. It lacks the options for the output, and those for
	// Ansible, which may hold secrets.
	Command string
	// InventoryCommand is like Command, with [InventoryPath] as the only value of -i.
	InventoryCommand string
	// Servers is the value of --servers.
	Servers string
	// IsUnderSudo is set if the program runs as root, but the user's shell does not.
	IsUnderSudo bool
	// ScriptPath and PlaybookPath are the files that the run writes in these formats.
	ScriptPath, PlaybookPath string
	// Machine is the machine that was checked, if the program runs on it.
	Machine Machine
}

// A Machine tells a computer from others.
type Machine struct {
	// Hostname is the kernel's, in lower case.
	Hostname string
	// Fingerprint is the result of [Fingerprint], or "" if the machine has no ID.
	Fingerprint string
}

// FingerprintPrefix stands before a machine's ID in the text whose SHA-256 is the fingerprint.
const FingerprintPrefix = "carbonio-check "

// Fingerprint returns a digest of the content of /etc/machine-id, because that ID is confidential (machine-id(5)).
func Fingerprint(machineID string) string {
	digest := sha256.Sum256([]byte(FingerprintPrefix + machineID))
	return hex.EncodeToString(digest[:8])
}
