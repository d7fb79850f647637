// Package asuser lets root make a few system calls with another user's rights, so that the kernel decides what that
// user may do.
package asuser

import (
	"os/user"
	"strconv"
)

// noGroup replaces root's group for a user who is not in /etc/passwd.
const noGroup = 65534

// An identity holds the IDs by which the kernel grants access.
type identity struct {
	uid, gid int
	groups   []int
}

// Run calls action with the rights of a user and of that user's groups. The action must not start goroutines, because
// they would have root's rights. Run needs Linux, and root with CAP_SETUID and CAP_SETGID. Otherwise it returns
// an error, and does not call action.
func Run(uid int, action func()) error { return lookUpIdentity(uid).run(action) }

// lookUpIdentity ignores errors, because a missing group can only reduce the user's access.
func lookUpIdentity(uid int) identity {
	found := identity{uid: uid, gid: noGroup}
	account, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return found
	}

	if gid, err := strconv.Atoi(account.Gid); err == nil {
		found.gid = gid
	}

	groups, _ := account.GroupIds()
	for _, group := range groups {
		if gid, err := strconv.Atoi(group); err == nil {
			found.groups = append(found.groups, gid)
		}
	}
	return found
}
