package main

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/fleetproto"
)

// newFleetRequestCommand returns the hidden command that writes a fleet request: the inventory, configuration and
// secrets that are sent to every node.
// The playbook calls it when the user runs ansible-playbook directly instead of carbonio-check fleet.
func newFleetRequestCommand(suite checks.Suite) *cobra.Command {
	var inventoryPaths, configPaths []string
	cmd := &cobra.Command{
		Use:    "brief -i INVENTORY",
		Short:  "Print the request that the playbook carbonio.check.all sends to the nodes",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			env := newCommandEnv(cmd, suite)
			request, err := fleetproto.NewRequest(suite, env.Version, inventoryPaths, configPaths)
			if err != nil {
				return err
			}
			return json.NewEncoder(env.Stdout).Encode(request)
		},
	}

	cmd.Flags().StringArrayVarP(&inventoryPaths, "inventory", "i", nil, "Ansible inventory `PATH`")
	addConfigFlag(cmd, &configPaths)
	return cmd
}
