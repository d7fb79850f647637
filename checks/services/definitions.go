package services

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// definitionsDir is where packages put what the node's agent registers in the mesh, as
// Consul reads it.
const definitionsDir = "etc/zextras/service-discover"

// mostDefinitions bounds how many of its files are read: a single server has some thirty.
const mostDefinitions = 200

// A definition is a service that the packages of the node register in the mesh.
type definition struct {
	Name    string `json:"name"`
	Sidecar bool   `json:"sidecar,omitempty"` // an exporter has none
	HTTP    string `json:"http,omitempty"`    // what the mesh asks to know its health
	TCP     string `json:"tcp,omitempty"`     // or where it only connects
}

// readDefinitions are those of this node, by name.
func readDefinitions(host checks.Host) ([]definition, error) {
	entries, err := fs.ReadDir(host.Files, definitionsDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var out []definition
	for _, e := range entries[:min(len(entries), mostDefinitions)] {
		if path.Ext(e.Name()) != ".hcl" {
			continue
		}
		text, err := host.ReadFile(path.Join(definitionsDir, e.Name()))
		if err != nil {
			return nil, err
		}
		found := parseDefinitions(text)
		if name := strings.TrimSuffix(e.Name(), ".hcl"); strings.TrimSpace(text) == "" && checks.IsShellSafe(name) {
			found = []definition{{Name: name}} // the file bears its name, and lost all else, as on a full disk
		}
		out = append(out, found...)
	}
	slices.SortStableFunc(out, func(a, b definition) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(out, func(a, b definition) bool { return a.Name == b.Name }), nil
}

// words of HCL, as far as these files take it: strings, comments, names and brackets.
var words = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|#[^\n]*|//[^\n]*|(?s:/\*.*?\*/)|[\w.-]+|[{}\[\]=]`)

// parseDefinitions reads the blocks "service" and "services" of a file.
func parseDefinitions(text string) []definition {
	var out []definition
	var within []string // the names of the blocks that are open; that of a list after "["
	last, assigned := "", false
	for _, w := range words.FindAllString(text, -1) {
		switch {
		case w[0] == '#' || strings.HasPrefix(w, "//") || strings.HasPrefix(w, "/*"):
		case w == "=":
			assigned = true
		case w == "{" || w == "[":
			if within = enter(within, last, w); w == "{" && opens(blocks(within)) {
				out = append(out, definition{})
			}
			last, assigned = "", false
		case w == "}" || w == "]":
			within = within[:max(0, len(within)-1)]
			last, assigned = "", false
		case assigned:
			if len(out) > 0 {
				out[len(out)-1].set(inside(blocks(within)), last, strings.Trim(w, `"`))
			}
			last, assigned = "", false
		default:
			last = strings.Trim(w, `"`)
			if len(out) > 0 && last == "sidecar_service" && inside(blocks(within)) == "connect" {
				out[len(out)-1].Sidecar = true
			}
		}
	}
	return slices.DeleteFunc(out, func(d definition) bool { return !checks.IsShellSafe(d.Name) })
}

// enter opens a block or a list. A block in a list has the name of the list: "checks = [{}]"
// is "checks {}".
func enter(within []string, name, bracket string) []string {
	if bracket == "[" {
		return append(within, "["+name)
	}
	if n := len(within); n > 0 && isList(within[n-1]) {
		name = within[n-1][1:]
	}
	return append(within, name)
}

func isList(name string) bool { return strings.HasPrefix(name, "[") }

// blocks are those that are open, without the lists, as deep as anything is read.
func blocks(within []string) []string {
	const deepest = 8
	return slices.DeleteFunc(slices.Clone(within[:min(len(within), deepest)]), isList)
}

// opens says whether the innermost block is one service.
func opens(within []string) bool {
	return len(within) == 1 && (within[0] == "service" || within[0] == "services")
}

// inside is where in a service a value stands: "", "check", "connect".
func inside(within []string) string {
	if len(within) == 0 {
		return "outside"
	}
	return strings.Join(within[1:], ".")
}

func (d *definition) set(where, key, value string) {
	check := where == "check" || where == "checks"
	switch {
	case where == "" && key == "name":
		d.Name = value
	case check && key == "http":
		d.HTTP = value
	case check && key == "tcp":
		d.TCP = value
	}
}
