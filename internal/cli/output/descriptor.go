package output

import (
	"os"
	"slices"
	"strconv"
	"syscall"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/safepath"
)

// descriptorPathPattern matches the path of a process's open descriptor, and captures the process. /dev/stdout is a link
// to such a path.
var descriptorPathPattern = lazyregexp.New(`^(?:/dev|/proc/(self|thread-self|\d+)(?:/task/\d+)?)/fd/[^/]+$`)

// openDescriptor opens a place such as /dev/fd/3 for writing. If the descriptor belongs to this process, it is
// duplicated instead of reopened, so that the file offset is shared. Later writes to the descriptor then follow the
// report, and a log file that the shell opened with >> is not overwritten.
func openDescriptor(place *safepath.Place) (*os.File, error) {
	process := descriptorPathPattern.FindStringSubmatch(place.Path())[1]
	isOwn := slices.Contains([]string{"", "self", "thread-self", strconv.Itoa(os.Getpid())}, process)

	descriptor, err := strconv.Atoi(place.Name())
	if err != nil || !isOwn {
		return place.Open(os.O_WRONLY | os.O_APPEND)
	}

	duplicate, err := syscall.Dup(descriptor)
	if err != nil {
		return nil, err
	}
	syscall.CloseOnExec(duplicate)
	return os.NewFile(uintptr(duplicate), place.Path()), nil
}
