package output

import (
	"os"
	"strconv"

	"carbonio-check/machine"
)

// unchangedID makes chown(2) keep the owner or the group.
const unchangedID = -1

// A fileOwner is the user and group that get an output file.
type fileOwner struct{ uid, gid int }

// findSudoCaller returns the user who has become root through sudo, and whether there is one.
func findSudoCaller() (fileOwner, bool) {
	uid, err := strconv.Atoi(machine.SudoCallerUID())
	if err != nil || uid <= 0 || os.Geteuid() != 0 {
		return fileOwner{}, false
	}

	gid, err := strconv.Atoi(os.Getenv("SUDO_GID"))
	if err != nil {
		gid = unchangedID
	}
	return fileOwner{uid: uid, gid: gid}, true
}
