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

	"carbonio-check/platform/text"
)

const (
	maxFiles = 10_000 // of an inventory, with those of group_vars and host_vars
	maxDepth = 8      // folders in each other
	maxTotal = 64 << 20
)

// ReadInventory reads inventories as Ansible does: each path is a file, or a folder of
// files, and group_vars and host_vars are beside it. What is no regular file is refused
// before a byte is read: a FIFO would hang, a device never ends.
func ReadInventory(paths ...string) (*Inventory, error) {
	var s source
	for _, path := range paths {
		if err := s.list(path, maxDepth); err != nil {
			return nil, err
		}
	}
	if len(s.files) == 0 && s.ini != "" {
		return nil, fmt.Errorf("%s holds no inventory: in a folder Ansible passes over files that end in .ini, so give the file itself: -i %s", strings.Join(paths, ", "), s.ini)
	}
	if len(s.files) == 0 {
		return nil, fmt.Errorf("%s holds no inventory", strings.Join(paths, ", "))
	}
	p := newParser(s.files[0])
	for _, file := range s.files {
		content, err := s.read(file)
		if err != nil {
			return nil, err
		}
		if err := p.source(file, content); err != nil {
			return nil, err
		}
	}
	if err := p.finish(); err != nil {
		return nil, err
	}
	for i, path := range paths {
		if err := s.beside(p, folderOf(path), i); err != nil {
			return nil, err
		}
	}
	var err error
	p.inv.Path, err = filepath.Abs(s.files[0])
	return p.inv, err
}

// A source is what is read of inventories.
type source struct {
	files []string // the inventories themselves
	ini   string   // one that was passed over for its ending
	count int      // all files read
	total int      // their bytes
}

// list finds the inventories of a path, in the order in which Ansible reads them.
func (s *source) list(path string, depth int) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) && strings.Contains(path, ",") {
		return fmt.Errorf("%s is a list of hosts: give an inventory file, with the groups of Carbonio", path)
	}
	if err != nil {
		return err
	}
	if !info.IsDir() {
		if s.files = append(s.files, path); len(s.files) > maxFiles {
			return fmt.Errorf("more than %d inventory files", maxFiles)
		}
		return nil
	}
	if depth == 0 {
		return fmt.Errorf("%s: more than %d folders in each other", path, maxDepth)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".ini" {
			s.ini = filepath.Join(path, e.Name())
		}
		if ignored(e.Name()) {
			continue
		}
		if err := s.list(filepath.Join(path, e.Name()), depth-1); err != nil {
			return err
		}
	}
	return nil
}

// ignored says whether Ansible passes over a file of a folder:
// https://docs.ansible.com/ansible/latest/reference_appendices/config.html#inventory-ignore-exts
// The secret files that the playbooks write beside an inventory are none of it.
func ignored(name string) bool {
	endings := []string{".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".ini", ".cfg", ".retry"}
	return name[0] == '.' || name == "group_vars" || name == "host_vars" || name == "vars_plugins" ||
		slices.ContainsFunc(endings, func(end string) bool { return strings.HasSuffix(name, end) })
}

// read reads a file whole.
func (s *source) read(path string) (string, error) {
	f, err := text.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := bounded(path, f)
	if s.total, s.count = s.total+len(content), s.count+1; s.total > maxTotal || s.count > maxFiles {
		return "", fmt.Errorf("%s: an inventory of more than %d files or %d MiB", path, maxFiles, maxTotal>>20)
	}
	return content, err
}

// folderOf is where group_vars and host_vars of an inventory are.
func folderOf(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return path
	}
	return filepath.Dir(path)
}

// beside reads group_vars and host_vars of a folder.
func (s *source) beside(p *parser, folder string, number int) error {
	groups := map[string]bool{allGroup: true, ungrouped: true}
	hosts := map[string]bool{}
	for _, g := range p.inv.Groups {
		groups[g.Name] = true
		for _, h := range g.Hosts {
			hosts[h.Name] = true
		}
	}
	for _, kind := range []struct {
		folder string
		names  map[string]bool
		of     func(name string) VarsFile
	}{
		{"group_vars", groups, func(name string) VarsFile { return VarsFile{Source: number, Group: name} }},
		{"host_vars", hosts, func(name string) VarsFile { return VarsFile{Source: number, Host: name} }},
	} {
		dir := filepath.Join(folder, kind.folder)
		names, err := entries(dir)
		if err != nil {
			return err
		}
		for _, name := range names {
			of := strings.TrimSuffix(name, yamlEnding(name))
			if !kind.names[of] && kind.names[name] {
				of = name // a host whose name ends in .json
			}
			if !kind.names[of] || of != name && better(names, of, name) {
				continue
			}
			if err := s.vars(p, filepath.Join(dir, name), kind.of(of), maxDepth); err != nil {
				return err
			}
		}
	}
	return nil
}

// better says whether another file is read in the place of one: the first of NAME,
// NAME.yml, NAME.yaml and NAME.json is.
func better(names []string, of, name string) bool {
	for _, ending := range append([]string{""}, yamlEndings...) {
		if of+ending == name {
			return false
		}
		if _, found := slices.BinarySearch(names, of+ending); found {
			return true
		}
	}
	return false
}

func yamlEnding(name string) string {
	if ext := filepath.Ext(name); slices.Contains(yamlEndings, ext) {
		return ext
	}
	return ""
}

// entries are the names in a folder, in order; none where it does not exist.
func entries(dir string) ([]string, error) {
	all, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	var names []string
	for _, e := range all {
		names = append(names, e.Name())
	}
	return names, err
}

// vars reads a file of variables, or a folder of them.
func (s *source) vars(p *parser, path string, of VarsFile, depth int) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		content, err := s.read(path)
		if err != nil {
			return err
		}
		of.File = path
		if err := p.varsFile(&of, content); err != nil {
			return err
		}
		p.inv.Beside = append(p.inv.Beside, of)
		return nil
	}
	if depth == 0 {
		return fmt.Errorf("%s: more than %d folders in each other", path, maxDepth)
	}
	names, err := entries(path)
	if err != nil {
		return err
	}
	for _, name := range names {
		if ext := filepath.Ext(name); name[0] == '.' || strings.HasSuffix(name, "~") || ext != "" && !slices.Contains(yamlEndings, ext) {
			continue
		}
		if err := s.vars(p, filepath.Join(path, name), of, depth-1); err != nil {
			return err
		}
	}
	return nil
}
