package fleetrun

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// describeSharedSecrets returns a note that names the settings whose secrets go to every node of a list of names, or nil.
func describeSharedSecrets(
	suite checks.Suite, opts observe.Options, request *fleetproto.Request, settings checks.Settings, names []string,
) []string {
	nodes := request.Inventory.Topology().Nodes
	if !request.Inventory.IsHostList || len(nodes) < 2 {
		return nil
	}

	// The nodes have no roles, so each gets the same request.
	opts.FleetRequest, opts.NodeName = request, nodes[0].Name
	opts.InventoryPaths, opts.ConfigPaths = nil, nil
	listSent := func(phase checks.Phase) []string {
		opts.Phase = phase
		narrowed, err := observe.NarrowRequest(suite, opts, names)
		if err != nil {
			return nil // The playbook gets the same error, and sends nothing.
		}
		return settingsWithSecrets(settings, narrowed.Secrets)
	}

	isPhaseGiven := opts.Phase != ""
	sent := listSent(opts.Phase)
	if len(sent) == 0 {
		return nil
	}

	advice := "name the components in an inventory (-i)"
	switch {
	case slices.Equal(listSent(checks.Preinstall), sent):
		advice = "list only the nodes that need them" // A named subject runs whatever the roles are.
	case !isPhaseGiven:
		advice += ", or add --phase preinstall before the installation"
	}
	return []string{"the secrets of " + english.List(sent) + " went to every node. To narrow that, " + advice}
}

// settingsWithSecrets returns the sorted keys of the settings that refer to one of the secrets that could be read.
func settingsWithSecrets(settings checks.Settings, resolved []fleetproto.ResolvedSecret) []string {
	return xslices.Filter(slices.Sorted(maps.Keys(settings)), func(key string) bool {
		refs := secrets.FindRefs(settings[key])
		return slices.ContainsFunc(resolved, func(secret fleetproto.ResolvedSecret) bool {
			return secret.Error == "" && slices.Contains(refs, secret.Ref)
		})
	})
}
