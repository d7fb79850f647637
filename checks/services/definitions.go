package services

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/lazyregexp"
)

const (
	// meshDefinitionsDir is where Carbonio's packages install the definitions of their Consul services.
	meshDefinitionsDir = "etc/zextras/service-discover"
	// maxMeshDefinitionFiles limits how many Consul service definition files are read.
	// A single-server installation has about thirty.
	maxMeshDefinitionFiles = 200
	// maxHCLDepth limits the nesting depth that the HCL parser considers, so that deep nesting costs no time.
	maxHCLDepth = 8
)

// meshServiceDefinition is a Consul service that an installed package defines.
type meshServiceDefinition struct {
	Name string `json:"name"`
	// Sidecar is set if the service has a sidecar proxy. Prometheus exporters have none.
	Sidecar bool `json:"sidecar,omitempty"`
	// HTTP is the URL of the service's health check, if Consul checks it over HTTP.
	HTTP string `json:"http,omitempty"`
	// TCP is the address of the service's health check, if Consul only opens a connection.
	TCP string `json:"tcp,omitempty"`
}

// readMeshDefinitions returns the Consul services that are defined on the local node, sorted by name.
func readMeshDefinitions(host checks.Host) ([]meshServiceDefinition, error) {
	entries, err := fs.ReadDir(host.Files, meshDefinitionsDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var definitions []meshServiceDefinition
	for _, entry := range entries[:min(len(entries), maxMeshDefinitionFiles)] {
		name, isHCL := strings.CutSuffix(entry.Name(), ".hcl")
		if !isHCL {
			continue
		}
		content, err := host.ReadFile(path.Join(meshDefinitionsDir, entry.Name()))
		if err != nil {
			return nil, err
		}

		// A full disk can leave a definition file empty. The file's name still shows which service should exist.
		if strings.TrimSpace(content) == "" && shell.IsPlain(name) {
			definitions = append(definitions, meshServiceDefinition{Name: name})
		} else {
			definitions = append(definitions, parseMeshDefinitions(content)...)
		}
	}

	slices.SortStableFunc(definitions, func(a, b meshServiceDefinition) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(definitions, func(a, b meshServiceDefinition) bool { return a.Name == b.Name }), nil
}

// hclTokenPattern matches the HCL tokens that service definitions use: strings, comments, names, brackets and "=".
var hclTokenPattern = lazyregexp.New(`"(?:[^"\\\n]|\\.)*"|#[^\n]*|//[^\n]*|(?s:/\*.*?\*/)|[\w.-]+|[{}\[\]=]`)

// parseMeshDefinitions returns the services in the "service" and "services" blocks of an HCL file.
// It drops any service whose name is not safe in a shell command.
func parseMeshDefinitions(content string) []meshServiceDefinition {
	var (
		definitions []meshServiceDefinition
		nesting     hclNesting
		key         string
		expectValue bool
	)

	for _, token := range hclTokenPattern.FindAllString(content, -1) {
		switch {
		case token[0] == '#' || strings.HasPrefix(token, "//") || strings.HasPrefix(token, "/*"):
			// The token is an HCL comment, which is skipped.
		case token == "=":
			expectValue = true

		case token == "{" || token == "[":
			nesting = nesting.push(key, token)
			if token == "{" && nesting.isServiceBlock() {
				definitions = append(definitions, meshServiceDefinition{})
			}
			key, expectValue = "", false
		case token == "}" || token == "]":
			nesting = nesting[:max(0, len(nesting)-1)]
			key, expectValue = "", false

		case expectValue:
			if len(definitions) > 0 {
				definitions[len(definitions)-1].setAttribute(nesting.pathInService(), key, strings.Trim(token, `"`))
			}
			key, expectValue = "", false
		default:
			key = strings.Trim(token, `"`)
			if len(definitions) > 0 && key == "sidecar_service" && nesting.pathInService() == "connect" {
				definitions[len(definitions)-1].Sidecar = true
			}
		}
	}

	return slices.DeleteFunc(definitions, func(d meshServiceDefinition) bool { return !shell.IsPlain(d.Name) })
}

// setAttribute stores the value of an HCL attribute if it is the service's name or the address of a health check.
func (d *meshServiceDefinition) setAttribute(blockPath, key, value string) {
	inCheck := blockPath == "check" || blockPath == "checks"
	switch {
	case blockPath == "" && key == "name":
		d.Name = value
	case inCheck && key == "http":
		d.HTTP = value
	case inCheck && key == "tcp":
		d.TCP = value
	}
}

// hclNesting holds the names of the open HCL blocks and lists, outermost first. A list's name starts with "[".
type hclNesting []string

func isHCLList(name string) bool { return strings.HasPrefix(name, "[") }

// push returns the nesting after an opening bracket. A block in a list takes the list's name, so that
// "checks = [{}]" is the same as "checks {}".
func (n hclNesting) push(name, bracket string) hclNesting {
	if bracket == "[" {
		return append(n, "["+name)
	}
	if len(n) > 0 && isHCLList(n[len(n)-1]) {
		name = n[len(n)-1][1:]
	}
	return append(n, name)
}

// blockNames returns the names of the open blocks without the lists, down to maxHCLDepth.
func (n hclNesting) blockNames() []string {
	return slices.DeleteFunc(slices.Clone(n[:min(len(n), maxHCLDepth)]), isHCLList)
}

// isServiceBlock reports whether the innermost open block is the definition of one service.
func (n hclNesting) isServiceBlock() bool {
	blocks := n.blockNames()
	return len(blocks) == 1 && (blocks[0] == "service" || blocks[0] == "services")
}

// pathInService returns the names of the open HCL blocks, joined by dots, without the outermost block. For example, it
// returns "check" inside "service { check {", and "" inside "service {". It returns "outside" if no block is open.
func (n hclNesting) pathInService() string {
	blocks := n.blockNames()
	if len(blocks) == 0 {
		return "outside"
	}
	return strings.Join(blocks[1:], ".")
}
