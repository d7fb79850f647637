// Package permissions holds the one action with which a fix changes the owner, the group or the mode of a file.
//
// Root pastes a fix, often for a path that a service's user controls. So the probe records where the path leads
// ([Observe]), the judge offers no command if another user's link leads to a file that is not that user's, and the
// command makes sure that no link has appeared since.
package permissions

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"carbonio-check/internal/x/safepath"
	"carbonio-check/internal/x/xslices"
)

const rootUID = 0

// A Target is the file to which a path has led on a node. It is zero in the observations of releases before 0.6.0.
type Target struct {
	// Path is the file's path without links.
	Path string `json:"path,omitempty"`
	// IsProtected is set if only root can change where Path leads.
	IsProtected bool `json:"is_protected,omitempty"`
	// ForeignLink is a link on the way that belongs neither to root nor to the file's owner.
	ForeignLink string `json:"foreign_link,omitempty"`
}

// Observe returns the target of a path.
func Observe(files fs.FS, path string) Target { return observe(files, path, path, rootUID) }

// ObserveOwn is like [Observe] for a fix that the current user pastes, who therefore counts as root.
func ObserveOwn(files fs.FS, path string) Target { return observe(files, path, path, os.Getuid()) }

// ObserveBehind returns the target of a path that was found by following another one, such as the directory of a link's
// target. The links of both count.
func ObserveBehind(files fs.FS, path, followed string) Target {
	return observe(files, path, followed, rootUID)
}

func observe(files fs.FS, path, followed string, trustedUID int) Target {
	route, err := safepath.Trace(files, path)
	if errors.Is(err, errors.ErrUnsupported) {
		return Target{}
	}

	if !strings.HasPrefix(followed+"/", path+"/") {
		earlier, earlierErr := safepath.Trace(files, followed)
		if cmp.Or(err, earlierErr) != nil || earlier.Path != route.Path && !slices.Contains(earlier.Dirs, route.Path) {
			return Target{Path: path, ForeignLink: followed} // The link may have changed since it was followed.
		}
		maps.Copy(route.Links, earlier.Links)
	}
	if err != nil {
		return Target{Path: path}
	}

	isTrusted := func(uid int) bool { return uid == trustedUID }
	target := Target{Path: route.Path, IsProtected: !route.HasSharedDir && xslices.All(route.DirOwners, isTrusted)}
	for _, owner := range slices.Sorted(maps.Keys(route.Links)) {
		if owner != route.Owner && !isTrusted(owner) {
			target.ForeignLink = route.Links[owner]
		}
	}
	return target
}

// SystemFile returns the target for a path that only root can change on any system, such as /tmp.
func SystemFile(path string) Target { return Target{Path: path, IsProtected: true} }

// Or returns t, or the given path if t was not observed. The command then refuses every link.
func (t Target) Or(path string) Target { return cmp.Or(t, Target{Path: path}) }
