package packages

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const (
	// dpkgStatusPath is dpkg's database of packages. It has a few megabytes on a real server.
	dpkgStatusPath    = "var/lib/dpkg/status"
	maxDpkgStatusSize = 64 << 20
	maxDpkgLineSize   = 1 << 20
)

// dpkgJournalDir holds the changes that dpkg has not yet written to its database, as numbered files of the same format.
// They are left there if dpkg is killed, and apt then refuses to work.
const dpkgJournalDir = "var/lib/dpkg/updates"

// stateUnrecorded is the state of a package whose installation has finished only according to dpkg's journal.
const stateUnrecorded = "not recorded by dpkg"

func readDpkgStatus(files fs.FS) ([]Package, error) { return readDpkgFile(files, dpkgStatusPath) }

// readDpkgState returns the packages of dpkg's database, with the changes in its journal applied.
func readDpkgState(files fs.FS) ([]Package, error) {
	packages, err := readDpkgStatus(files)
	if err != nil {
		return nil, err
	}

	changes, err := readDpkgJournal(files)
	for _, change := range changes {
		if change.IsFullyInstalled() {
			change.State = stateUnrecorded
		}

		if i := slices.IndexFunc(packages, func(p Package) bool { return p.Name == change.Name }); i >= 0 {
			packages[i] = change
		} else {
			packages = append(packages, change)
		}
	}
	return packages, err
}

// readDpkgJournal returns the changes in dpkg's journal, oldest first.
func readDpkgJournal(files fs.FS) ([]Package, error) {
	entries, err := fs.ReadDir(files, dpkgJournalDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	var changes []Package
	for _, entry := range entries {
		if strings.Trim(entry.Name(), "0123456789") != "" {
			continue
		}

		// A running dpkg may have removed the file by now.
		change, err := readDpkgFile(files, path.Join(dpkgJournalDir, entry.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return changes, err
		}
		changes = append(changes, change...)
	}
	return changes, err
}

// readDpkgFile returns the packages whose files are on disk, whether the packages are configured or not.
func readDpkgFile(files fs.FS, name string) ([]Package, error) {
	entries, err := readDpkgEntries(files, name)
	return slices.DeleteFunc(entries, Package.isAbsent), err
}

// isAbsent reports whether at most the package's configuration files are on disk.
func (p Package) isAbsent() bool { return p.State == "not-installed" || p.State == "config-files" }

func readDpkgEntries(files fs.FS, name string) ([]Package, error) {
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("/%s is not a regular file", name)
	}
	if info.Size() > maxDpkgStatusSize {
		return nil, fmt.Errorf("/%s is larger than %d bytes", name, maxDpkgStatusSize)
	}

	file, err := files.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return parseDpkgStatus(io.LimitReader(file, maxDpkgStatusSize))
}

// parseDpkgStatus returns all packages that dpkg knows, including those that are not installed. Each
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
			if currentName != "" && len(status) == 3 {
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
