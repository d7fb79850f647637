package platform

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// These limits apply to all files of an inventory together, including those in group_vars and host_vars.
const (
	maxInventoryFiles      = 10_000
	maxInventoryTotalBytes = 64 << 20
	maxDirectoryDepth      = 8
)

// ReadInventory reads and merges inventories as Ansible does. Each path is a file or a directory of files,
// and may have group_vars and host_vars next to it. Anything but a regular file is rejected unread,
// because reading a FIFO could hang and reading a device might never end.
//
// A list of host names with commas may take the place of a path; see [Topology.HostList].
func ReadInventory(paths ...string) (*Inventory, error) {
	if err := rejectNamesWithoutComma(paths); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(paths, hostlist.Is) {
		return readHostLists(paths)
	}

	var loader inventoryLoader
	if err := loader.findInventoryFiles(paths); err != nil {
		return nil, err
	}

	parser := newInventoryParser(loader.inventoryFiles[0])
	for _, file := range loader.inventoryFiles {
		content, err := loader.readFile(file)
		if err != nil {
			return nil, err
		}
		if err := parser.parseFile(file, content); err != nil {
			return nil, err
		}
	}
	if err := parser.validateGroups(); err != nil {
		return nil, err
	}

	for i, path := range paths {
		if err := loader.loadGroupAndHostVars(parser, inventoryBaseDir(path), i); err != nil {
			return nil, err
		}
	}

	var err error
	parser.inventory.Path, err = filepath.Abs(loader.inventoryFiles[0])
	return parser.inventory, err
}

// An inventoryLoader finds and reads the files of an inventory, and enforces the limits on their number and size.
type inventoryLoader struct {
	// inventoryFiles lists the inventory files found so far, without those in group_vars and host_vars.
	inventoryFiles []string
	skippedINIFile string // skippedINIFile is a file that Ansible ignores in a directory because it ends in .ini.
	filesRead      int
	bytesRead      int
}

// findInventoryFiles fills l.inventoryFiles from the given paths. It returns an error if there are no files.
func (l *inventoryLoader) findInventoryFiles(paths []string) error {
	for _, path := range paths {
		if err := l.collectFiles(path, maxDirectoryDepth); err != nil {
			return err
		}
	}

	if len(l.inventoryFiles) > 0 {
		return nil
	}
	if l.skippedINIFile != "" {
		return fmt.Errorf(
			"%s contains no inventory, because Ansible ignores .ini files in a directory; specify the file itself with -i %s",
			strings.Join(paths, ", "), l.skippedINIFile,
		)
	}
	return fmt.Errorf("%s contains no inventory", strings.Join(paths, ", "))
}

// collectFiles appends the inventory files at or below path to l.inventoryFiles, in Ansible's reading order.
func (l *inventoryLoader) collectFiles(path string, depthLeft int) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	if !info.IsDir() {
		l.inventoryFiles = append(l.inventoryFiles, path)
		if len(l.inventoryFiles) > maxInventoryFiles {
			return fmt.Errorf("there are more than %d inventory files", maxInventoryFiles)
		}
		return nil
	}

	if depthLeft == 0 {
		return fmt.Errorf("%s: directories are nested more than %d levels deep", path, maxDirectoryDepth)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		entryPath := filepath.Join(path, entry.Name())
		if filepath.Ext(entry.Name()) == ".ini" {
			l.skippedINIFile = entryPath
		}
		if isIgnoredInInventoryDir(entry.Name()) {
			continue
		}
		if err := l.collectFiles(entryPath, depthLeft-1); err != nil {
			return err
		}
	}
	return nil
}

// ignoredInventorySuffixes lists the endings of the files that Ansible skips in an inventory directory. See
// https://docs.ansible.com/ansible/latest/reference_appendices/config.html#inventory-ignore-exts.
// The secret files that Carbonio's playbooks write next to an inventory are not part of the inventory.
var ignoredInventorySuffixes = []string{
	".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".ini", ".cfg", ".retry",
}

// isIgnoredInInventoryDir reports whether Ansible skips an entry of this name in an inventory directory.
func isIgnoredInInventoryDir(name string) bool {
	if name[0] == '.' || name == "group_vars" || name == "host_vars" || name == "vars_plugins" {
		return true
	}
	return slices.ContainsFunc(ignoredInventorySuffixes, func(suffix string) bool {
		return strings.HasSuffix(name, suffix)
	})
}

// readFile returns the content of a file, and counts it against the limits for the whole inventory.
func (l *inventoryLoader) readFile(path string) (string, error) {
	file, err := text.OpenRegularFile(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	content, err := readInventoryContent(path, file)
	l.filesRead++
	l.bytesRead += len(content)

	if l.bytesRead > maxInventoryTotalBytes || l.filesRead > maxInventoryFiles {
		return "", fmt.Errorf(
			"%s: the inventory exceeds the limit of %d files or %d MiB",
			path, maxInventoryFiles, maxInventoryTotalBytes>>20,
		)
	}
	return content, err
}

// inventoryBaseDir returns the directory that holds the group_vars and host_vars for an inventory path.
func inventoryBaseDir(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return path
	}
	return filepath.Dir(path)
}

// loadGroupAndHostVars adds the files in baseDir/group_vars and baseDir/host_vars to the parser's inventory.
// sourceIndex is the position of the corresponding inventory among the paths given.
func (l *inventoryLoader) loadGroupAndHostVars(parser *inventoryParser, baseDir string, sourceIndex int) error {
	groups := map[string]bool{implicitGroupAll: true, implicitGroupUngrouped: true}
	hosts := map[string]bool{}
	for _, group := range parser.inventory.Groups {
		groups[group.Name] = true
		for _, host := range group.Hosts {
			hosts[host.Name] = true
		}
	}

	newGroupFile := func(group string) VarsFile { return VarsFile{Source: sourceIndex, Group: group} }
	if err := l.loadVarsDir(parser, filepath.Join(baseDir, "group_vars"), groups, newGroupFile); err != nil {
		return err
	}

	newHostFile := func(host string) VarsFile { return VarsFile{Source: sourceIndex, Host: host} }
	return l.loadVarsDir(parser, filepath.Join(baseDir, "host_vars"), hosts, newHostFile)
}

// loadVarsDir loads the variables files in a group_vars or host_vars directory. The parameter owners is the set of the
// inventory's group names or host names. A file or subdirectory is loaded only if it has one of those names.
func (l *inventoryLoader) loadVarsDir(
	parser *inventoryParser,
	dir string,
	owners map[string]bool,
	newVarsFile func(owner string) VarsFile,
) error {
	names, err := listDirIfExists(dir)
	if err != nil {
		return err
	}

	for _, name := range names {
		owner := trimYAMLExtension(name)
		if !owners[owner] && owners[name] {
			// The host or group name itself ends in an extension such as .json, so the extension must not be cut off.
			owner = name
		}
		if !owners[owner] || isSupersededVarsFile(names, owner, name) {
			continue
		}

		if err := l.loadVarsPath(parser, filepath.Join(dir, name), newVarsFile(owner), maxDirectoryDepth); err != nil {
			return err
		}
	}
	return nil
}

// isSupersededVarsFile reports whether Ansible ignores the named file in favour of another file in the same directory.
// For a host or group NAME, Ansible reads only the first of NAME, NAME.yml, NAME.yaml and NAME.json that exists.
func isSupersededVarsFile(sortedNames []string, owner, name string) bool {
	for _, extension := range append([]string{""}, yamlExtensions...) {
		if owner+extension == name {
			return false
		}
		if _, found := slices.BinarySearch(sortedNames, owner+extension); found {
			return true
		}
	}
	return false
}

func trimYAMLExtension(name string) string {
	if extension := filepath.Ext(name); slices.Contains(yamlExtensions, extension) {
		return strings.TrimSuffix(name, extension)
	}
	return name
}

// listDirIfExists returns the sorted names in a directory. It returns nil and no error if dir is not a directory.
func listDirIfExists(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return xslices.Map(entries, fs.DirEntry.Name), err
}

// loadVarsPath adds a variables file, or all variables files below a directory, to the parser's inventory.
// varsFile identifies the group or host that they belong to.
func (l *inventoryLoader) loadVarsPath(parser *inventoryParser, path string, varsFile VarsFile, depthLeft int) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	if !info.IsDir() {
		content, err := l.readFile(path)
		if err != nil {
			return err
		}
		varsFile.File = path
		return parser.addVarsFile(varsFile, content)
	}

	if depthLeft == 0 {
		return fmt.Errorf("%s: directories are nested more than %d levels deep", path, maxDirectoryDepth)
	}
	names, err := listDirIfExists(path)
	if err != nil {
		return err
	}

	for _, name := range names {
		if isIgnoredInVarsDir(name) {
			continue
		}
		if err := l.loadVarsPath(parser, filepath.Join(path, name), varsFile, depthLeft-1); err != nil {
			return err
		}
	}
	return nil
}

// isIgnoredInVarsDir reports whether Ansible skips an entry of this name in a directory such as group_vars/all.
func isIgnoredInVarsDir(name string) bool {
	extension := filepath.Ext(name)
	hasOtherExtension := extension != "" && !slices.Contains(yamlExtensions, extension)
	return name[0] == '.' || strings.HasSuffix(name, "~") || hasOtherExtension
}
