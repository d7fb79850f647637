package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"carbonio-check/checks"
)

// Supported says whether a machine can be looked at here.
const Supported = true

// Local is the machine we run on. With a root other than "/" it is the system
// there: its files can be read, but nothing in it is run. Patience is how long others may take
// to accept a connection; zero: as long as the look.
func Local(root string, patience time.Duration) (checks.Host, error) {
	if root == "" || filepath.Clean(root) == "/" {
		return checks.Host{Files: os.DirFS("/"), Run: run, Zextras: newZextras(), Plugin: plugin, Machine: newLocal(), Network: Net{patience}, Secret: Secret, Owner: owner}, nil
	}
	files, err := openChroot(root)
	if err != nil {
		return checks.Host{}, fmt.Errorf("--root: %w", err)
	}
	return checks.Host{Files: files, Run: runNothing, Zextras: runNothing, Plugin: noPlugin, Machine: foreign{}, Network: Net{patience}, Secret: Secret, Owner: owner}, nil
}
