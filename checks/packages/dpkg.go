package packages

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

const (
	// dpkgStatusPath is dpkg's database of packages. It has a few megabytes on a real server.
	dpkgStatusPath    = "var/lib/dpkg/status"
	maxDpkgStatusSize = 64 << 20
	maxDpkgLineSize   = 1 << 20
)

func readDpkgStatus(files fs.FS) ([]Package, error) {
	info, err := fs.Stat(files, dpkgStatusPath)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("/%s is not a regular file", dpkgStatusPath)
	}
	if info.Size() > maxDpkgStatusSize {
		return nil, fmt.Errorf("/%s is larger than %d bytes", dpkgStatusPath, maxDpkgStatusSize)
	}

	file, err := files.Open(dpkgStatusPath)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return parseDpkgStatus(io.LimitReader(file, maxDpkgStatusSize))
}

// parseDpkgStatus returns the packages whose files are on disk, whether the packages are configured or not. Each
// paragraph of dpkg's status file (see deb-control(5)) has the lines "Package: NAME", "Status: WANT FLAG STATE" and
// "Version: VERSION", in that order. carbonio-check parses this file at every start, so to save time the function
// copies only the values that it keeps.
func parseDpkgStatus(reader io.Reader) ([]Package, error) {
	scanner := bufio.NewScanner(reader)
	scanner.Buffer(make([]byte, 64<<10), maxDpkgLineSize)

	var packages []Package
	var currentName string
	for scanner.Scan() {
		key, value, _ := bytes.Cut(scanner.Bytes(), []byte(": "))
		switch string(key) {
		case "":
			currentName = ""

		case "Package":
			currentName = string(value)

		case "Status":
			status := strings.Fields(string(value))
			hasFiles := len(status) == 3 && status[2] != "not-installed" && status[2] != "config-files"
			if currentName != "" && hasFiles {
				packages = append(packages, Package{Name: currentName, Want: status[0], State: status[2]})
			} else {
				currentName = ""
			}

		case "Version":
			if last := len(packages) - 1; last >= 0 && packages[last].Name == currentName {
				packages[last].Version = string(value)
			}
		}
	}
	return packages, scanner.Err()
}
