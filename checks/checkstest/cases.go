package checkstest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A Case is a set of recorded observations, together with the findings that a judge must derive from them.
// Its file is a txtar archive:
//
//	A sentence that says what the case shows.
//	scope: NAME                  the file testdata/scopes/NAME.json
//	-- settings.json --          optional, such as {"policy.mtu": 9000}
//	-- VANTAGE KIND TARGET --    one section for each observation
//	{"node": …, "address": …, "ask": …, "data": …, "unseen": …, "at": …, "took": …}
//	-- want --                   the expected findings
//	-- want clusters --          optional, the expected clusters
//
// All fields of an observation are optional. Its default time is noon UTC on 2026-01-01.
type Case struct {
	Name string
	// Description is the sentence that says what the case shows.
	Description string
	Scope       checks.Scope
	// Seen holds the observations.
	Seen []checks.Observation

	file    string
	archive *txtar.Archive
}

// These are the titles of the sections of a test case file that hold something other than an observation.
const (
	settingsSection     = "settings.json"
	wantFindingsSection = "want"
	wantClustersSection = "want clusters"
)

var defaultObservationTime = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// An observationSection is the JSON in one section of a case.
// The observation's probing node, kind and target come from the section's title.
type observationSection struct {
	Node    string             `json:"node,omitempty"`
	Address string             `json:"address,omitempty"`
	Params  json.RawMessage    `json:"ask,omitempty"`
	Data    json.RawMessage    `json:"data,omitempty"`
	Error   *checks.ProbeError `json:"unseen,omitempty"`
	At      time.Time          `json:"at,omitzero"`
	Took    time.Duration      `json:"took,omitempty"`
}

var validErrorCodes = []checks.ErrorCode{
	checks.CodeNoAddress, checks.CodeTimeout, checks.CodeRunDeadline, checks.CodeInterrupted,
	checks.CodePermissionDenied, checks.CodeOverloaded, checks.CodeHostUnresponsive, checks.CodeTooLarge,
	checks.CodeObservationMissing, checks.CodePlanningFailed, checks.CodeDefect, checks.CodeNotInEdition,
	checks.CodeOther,
	// These codes belong to the packages carbonio and mesh.
	"appserver-down", "journal-cut",
}

// ReadCases returns all cases in a directory, without their variants.
func ReadCases(t *testing.T, module *checks.Module, dir string) []Case {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.txtar"))
	require.NoError(t, err)
	require.NotEmpty(t, files, "no recorded observations in %s", dir)

	return xslices.Map(files, func(file string) Case { return readCaseFile(t, module, file) })
}

// ReadCase returns the case in testdata/NAME.txtar.
func ReadCase(t *testing.T, module *checks.Module, name string) Case {
	t.Helper()
	return readCaseFile(t, module, filepath.Join("testdata", name+".txtar"))
}

func readCaseFile(t *testing.T, module *checks.Module, file string) Case {
	t.Helper()
	archive, err := txtar.ParseFile(file)
	require.NoError(t, err)

	description, scopeJSON := readCaseHeader(t, file, archive)
	testCase := parseCase(t, module, file, scopeJSON, archive.Files)
	testCase.Name = strings.TrimSuffix(filepath.Base(file), ".txtar")
	testCase.Description = description
	testCase.file = file
	testCase.archive = archive
	return testCase
}

// readCaseHeader returns the description of a case, and the content of the scope file that it names.
func readCaseHeader(t *testing.T, file string, archive *txtar.Archive) (description string, scopeJSON []byte) {
	t.Helper()
	description, scopeName, found := strings.Cut("\n"+strings.TrimSpace(string(archive.Comment)), "\nscope: ")
	require.True(t, found, "%s: want the line \"scope: NAME\" before the first section", file)

	scopeJSON, err := os.ReadFile(filepath.Join(filepath.Dir(file), "scopes", scopeName+".json"))
	require.NoError(t, err)
	return strings.TrimSpace(description), scopeJSON
}

// parseCase returns a case with only its scope and observations set. Error messages start with label.
func parseCase(t *testing.T, module *checks.Module, label string, scopeJSON []byte, sections []txtar.File) Case {
	t.Helper()
	var scope checks.Scope
	require.NoError(t, StrictDecoder(scopeJSON)(&scope), "%s: scope", label)
	require.NoError(t, validateScope(scope), "%s: scope", label)

	for i, vantage := range scope.Vantages {
		if vantage.Release.IsZero() {
			scope.Vantages[i].Release = scope.Release
		}
	}

	var observations []checks.Observation
	for _, section := range sections {
		switch section.Name {
		case wantFindingsSection, wantClustersSection:
		case settingsSection:
			scope.Settings = parseSettings(t, module, section.Data)
		default:
			observation := parseObservation(t, module, label, section)
			isInScope := slices.ContainsFunc(scope.Vantages, func(v checks.Vantage) bool {
				return v.Node == observation.Vantage
			})
			require.True(t, isInScope, "%s: %s is not a vantage of the scope", label, observation.Vantage)
			observations = append(observations, observation)
		}
	}
	return Case{Scope: scope, Seen: observations}
}

// validateScope returns an error for a misspelled phase or component, which would silently disable checks.
func validateScope(scope checks.Scope) error {
	for _, vantage := range scope.Vantages {
		if vantage.Phase != checks.Preinstall && vantage.Phase != checks.Health {
			return fmt.Errorf("%s: there is no phase %q", vantage.Node, vantage.Phase)
		}
	}

	for _, node := range scope.Topology.Nodes {
		for _, component := range node.Components {
			if _, exists := component.Info(); !exists {
				return fmt.Errorf("%s: there is no component %q", node.Name, component)
			}
		}
	}
	return nil
}

func parseSettings(t *testing.T, module *checks.Module, text []byte) checks.Settings {
	t.Helper()
	var encoded map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(text, &encoded))

	known := append([]checks.AnySetting{checks.ScenarioSetting, checks.EditionSetting}, module.Settings...)
	settings := checks.Settings{}
	for name, encodedValue := range encoded {
		i := slices.IndexFunc(known, func(setting checks.AnySetting) bool { return setting.Name() == name })
		require.True(t, i >= 0, "Module.Settings of %s has no %s", module.Name, name)

		value, err := known[i].Decode(StrictDecoder(encodedValue))
		require.NoError(t, err, name)
		settings[name] = value
	}
	return settings
}

func parseObservation(t *testing.T, module *checks.Module, label string, section txtar.File) checks.Observation {
	t.Helper()
	nameParts := strings.SplitN(section.Name, " ", 3)
	require.Len(t, nameParts, 3, "%s: want \"-- VANTAGE KIND TARGET --\", not %q", label, section.Name)
	vantage, kind, target := nameParts[0], nameParts[1], nameParts[2]

	var content observationSection
	if len(bytes.TrimSpace(section.Data)) > 0 {
		require.NoError(t, StrictDecoder(section.Data)(&content), "%s: %s", label, section.Name)
	}
	if content.Error != nil {
		require.Contains(t, validErrorCodes, content.Error.Code, "%s: %s", label, section.Name)
	}
	if content.At.IsZero() {
		content.At = defaultObservationTime
	}

	return checks.Observation{
		Subject: module.Name,
		Kind:    kind,
		Target: checks.Target[json.RawMessage]{
			Name:    target,
			Node:    content.Node,
			Address: content.Address,
			Ask:     content.Params,
		},
		Vantage: vantage,
		At:      content.At,
		Took:    content.Took,
		Data:    content.Data,
		Unseen:  content.Error,
	}
}

// CompareWithWant fails the test if got differs from the section "want". With -update it rewrites the section.
func (c Case) CompareWithWant(t *testing.T, got string) {
	t.Helper()
	c.compareSection(t, wantFindingsSection, got)
}

// compareClusters compares rendered clusters with the optional section "want clusters". With -update it adds the section.
func (c Case) compareClusters(t *testing.T, clusters string) {
	t.Helper()
	if c.sectionIndex(wantClustersSection) >= 0 || *updateFlag && clusters != "" {
		c.compareSection(t, wantClustersSection, clusters)
	}
}

func (c Case) compareSection(t *testing.T, name, got string) {
	t.Helper()
	i := c.sectionIndex(name)

	if *updateFlag {
		if i < 0 {
			i = len(c.archive.Files)
			c.archive.Files = append(c.archive.Files, txtar.File{Name: name})
		}
		c.archive.Files[i].Data = []byte(got)
		require.NoError(t, os.WriteFile(c.file, txtar.Format(c.archive), 0o644))
		return
	}

	require.True(t, i >= 0, "%s has no section %q: run the test with -update, and read what it wrote", c.file, name)
	requireSameText(t, c.file, string(c.archive.Files[i].Data), got)
}

func (c Case) sectionIndex(name string) int {
	return slices.IndexFunc(c.archive.Files, func(section txtar.File) bool { return section.Name == name })
}
