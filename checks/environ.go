package checks

import (
	"errors"
	"io/fs"
	"strings"
)

// Environ returns the variables of our own environment whose names have one of the prefixes,
// and no others: they may hold secrets. The programs that [Host.Run] starts do not get them.
// A host that is only a folder has none.
func (h Host) Environ(prefixes ...string) (map[string]string, error) {
	all, err := h.ReadFile("proc/self/environ")
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	out := map[string]string{}
	for variable := range strings.SplitSeq(all, "\x00") {
		name, value, _ := strings.Cut(variable, "=")
		for _, prefix := range prefixes {
			if strings.HasPrefix(name, prefix) {
				out[name] = value
			}
		}
	}
	return out, err
}
