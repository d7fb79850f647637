//go:build !linux

package safepath

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

const searchOnlyFlag = unix.O_RDONLY

func isInProc(int) bool { return false }

// readLink returns an entry that is a link. A link cannot be opened here, so it must not change while it is read.
func (d *Dir) readLink(name string) (found link, isLink bool) {
	target := make([]byte, unix.PathMax)
	before, beforeErr := d.Stat(name)
	length, err := unix.Readlinkat(d.fd, name, target)
	after, afterErr := d.Stat(name)

	if errors.Join(beforeErr, err, afterErr) != nil || before.Ino != after.Ino || before.Ctim != after.Ctim {
		return link{}, false
	}
	return link{path: d.Path(name), target: string(target[:length]), owner: int(after.Uid)}, true
}

// CreateUnnamed returns an error, because only Linux can create a file without a name.
func (*Dir) CreateUnnamed(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// Link returns an error, as [Dir.CreateUnnamed] does.
func (*Dir) Link(*os.File, string) error { return errors.ErrUnsupported }
