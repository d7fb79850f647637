package observe

// This file applies --role.

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/rolenames"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// roleBundles holds the words by which Carbonio's manual (Scenario HA) names several components at once.
var roleBundles = map[string][]platform.Component{
	"core":          {platform.ComponentDatabase, platform.ComponentMesh, platform.ComponentDirectory},
	"cluster":       {platform.ComponentDatabase, platform.ComponentMesh, platform.ComponentDirectory, platform.ComponentKafka},
	"collaboration": {platform.ComponentFiles, platform.ComponentPreview, platform.ComponentDocs},
}

// RoleWords returns the preferred word of each role that --role accepts.
func RoleWords() []string {
	words := xslices.Map(platform.Components, func(info platform.ComponentInfo) string { return rolenames.Word(info.Component) })
	return xslices.SortedUnique(slices.AppendSeq(words, maps.Keys(roleBundles)))
}

// parseRoles returns the components that the words name.
func parseRoles(words []string) ([]platform.Component, error) {
	var roles []platform.Component
	for _, word := range words {
		named := roleBundles[strings.ToLower(strings.TrimSpace(word))]
		if component, isRole := rolenames.Parse(word); isRole {
			named = []platform.Component{component}
		}
		if named == nil {
			return nil, fmt.Errorf("--role %q: expected one or more of %s, or the names of their inventory groups",
				word, strings.Join(RoleWords(), ", "))
		}
		roles = append(roles, named...)
	}
	return xslices.SortedUnique(roles), nil
}

// withStatedRoles returns the topology with the roles of --role. It returns an error if something else states them.
func (b scopeBuilder) withStatedRoles(topology platform.Topology, node string, isInstalled bool) (platform.Topology, error) {
	roles, err := parseRoles(b.opts.Roles)
	scenario := checks.Scenario(checks.ScenarioSetting.Value(checks.Scope{Settings: b.settings}))

	switch {
	case err != nil || len(roles) == 0:
		return topology, err
	case topology.Inventory != nil:
		return topology, errors.New("--role cannot be used with an inventory, because its groups state the roles")
	case isInstalled:
		return topology, errors.New("--role cannot be used after the installation, because the installed packages show the roles")
	case scenario == checks.SingleServer:
		return topology, errors.New("--role cannot be used with the scenario single-server, because such a server has every role")
	}
	return topology.WithStatedRoles(node, roles), nil
}
