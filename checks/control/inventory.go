package control

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// An ansibleInventory is the inventory as ansible-inventory reads it.
// Ansible's error messages are not recorded, because they quote inventory lines that may contain a password.
type ansibleInventory struct {
	// Absent is set if the inventory files are not on this machine.
	Absent bool `json:"absent,omitempty"`
	// Refused is set if Ansible could not parse the inventory.
	Refused bool `json:"refused,omitempty"`
	// Groups holds the sorted host names of each group in comparedInventoryGroups.
	Groups map[string][]string `json:"groups,omitempty"`
}

// An inventoryResult is a result of the inventory probe, whose params are the paths of the inventory files.
type inventoryResult = checks.ProbeResult[[]string, ansibleInventory]

// comparedInventoryGroups lists the inventory groups that the playbooks use.
var comparedInventoryGroups = func() []string {
	var groups []string
	for _, info := range platform.Components {
		groups = append(groups, string(info.Component))
	}
	return append(groups, "all")
}()

// inventoryTargets returns what the inventory probe examines: one item that lists all inventory files. It returns nil
// if this machine is not an Ansible control node.
func inventoryTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]string], error) {
	inventory := scope.Topology.Inventory
	if inventory == nil || isFleetNode(scope) {
		return nil, nil
	}
	controller, _ := inspectControllerFiles(host, newControllerParams(scope))
	if controller.notControlNodeReason(scope, scope.Self().Node) != "" {
		return nil, nil
	}

	files := []string{inventory.Path}
	for _, other := range inventory.Others {
		file, err := filepath.Abs(other)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return []checks.Target[[]string]{{Name: inventory.File, Ask: files}}, nil
}

// inventoryGraphCommand holds the arguments for env(1) that run ansible-inventory. The command prints the inventory's
// groups and hosts, but not the inventory's variables.
// The leading NAME=value arguments keep Ansible from executing the inventory as a script, and from creating ~/.ansible
// or a log.
var inventoryGraphCommand = []string{
	"LC_ALL=C.UTF-8",
	"PYTHONDONTWRITEBYTECODE=1",
	"ANSIBLE_HOME=/dev/null",
	"ANSIBLE_LOCAL_TEMP=/tmp",
	"ANSIBLE_LOG_PATH=/dev/null",
	"ANSIBLE_ASK_VAULT_PASS=0",
	"ANSIBLE_INVENTORY_ENABLED=yaml,ini",
	"ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=1",
	"ansible-inventory", "--graph",
}

func observeAnsibleInventory(
	ctx context.Context, host checks.Host, target checks.Target[[]string],
) (ansibleInventory, error) {
	_, home := currentUser(host)
	args := append([]string{"HOME=" + home}, inventoryGraphCommand...)
	for _, file := range target.Ask {
		if exists, err := host.Exists(file); !exists || file == "" {
			return ansibleInventory{Absent: err == nil}, err
		}
		args = append(args, "-i", file)
	}

	output, err := host.Run(ctx, "env", args...)
	exit, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case exited && strings.Contains(exit.Stderr, "Completely failed to parse"):
		return ansibleInventory{Refused: true}, nil
	case exited:
		// Standard error is dropped because it may quote a password from the inventory.
		return ansibleInventory{}, &checks.ExitError{Name: "ansible-inventory", Code: exit.Code}
	case err != nil:
		return ansibleInventory{}, err
	case !strings.Contains(output, "@all:"):
		return ansibleInventory{}, errors.New("ansible-inventory printed no groups")
	}
	return ansibleInventory{Groups: parseInventoryGraph(output)}, nil
}

// parseInventoryGraph returns the sorted hosts of each group that the playbooks use, including the hosts of its child
// groups. The output has lines such as "  |--@group:" and "  |  |--host".
func parseInventoryGraph(output string) map[string][]string {
	groups := map[string][]string{}
	ancestors := []string{"all"}

	for line := range strings.Lines(output) {
		indent, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "|--")
		if !ok {
			continue
		}

		depth := strings.Count(indent, "|") + 1
		ancestors = ancestors[:min(len(ancestors), depth)]
		if group, isGroup := strings.CutPrefix(name, "@"); isGroup {
			ancestors = append(ancestors, strings.TrimSuffix(group, ":"))
			continue
		}

		for _, group := range ancestors {
			if slices.Contains(comparedInventoryGroups, group) {
				groups[group] = append(groups[group], name)
			}
		}
	}

	for group, hosts := range groups {
		groups[group] = xslices.SortedUnique(hosts)
	}
	return groups
}

// judgeInventory compares Ansible's reading of the inventory with carbonio-check's own.
// The results are keyed by the name of the probing node.
func (m controllerResult) judgeInventory(results map[string]inventoryResult) checks.Finding {
	inventory := m.scope.Topology.Inventory
	result, wasRun := results[m.Vantage]
	theirs, ok := result.Data()

	switch {
	case !m.hasData():
		return inventoryCheck.UnknownFromProbe(m, m.Vantage)
	case m.skipReason != "" || inventory == nil:
		return m.skip(inventoryCheck)
	case !wasRun:
		return inventoryCheck.Skip(m, inventory.File, "ansible-inventory was not run")
	case !ok:
		return inventoryCheck.UnknownFromProbe(result, inventory.File).CausedBy(ansibleCheck.Ref(m.Vantage))
	case theirs.Absent:
		return inventoryCheck.Skip(result, inventory.File, "the inventory is not on this machine")
	}

	difference := theirs.firstDifference(inventory)
	if difference == "" {
		return inventoryCheck.Pass(result, inventory.File, "Ansible finds the same hosts in each Carbonio group")
	}

	options := xslices.Map(result.Target.Ask, func(file string) shell.Command { return shell.Commandf("-i %s", file) })
	remedy := checks.Fixf("Correct the inventory line that Ansible warns about.").
		InspectHere("ansible-inventory --graph %s", shell.Join(" ", options...))
	verdict := verdictForPlaybookBlocker(m.scope, m.Vantage, inventoryCheck)
	return verdict(result, inventory.File, "%s", difference).WithRemedy(remedy)
}

// firstDifference describes the first difference between Ansible's reading of the inventory and the given one, which
// carbonio-check parsed. It returns "" if they agree.
func (a ansibleInventory) firstDifference(inventory *platform.Inventory) string {
	if a.Refused {
		return "Ansible rejects the inventory"
	}

	for _, group := range comparedInventoryGroups {
		theirs := map[string]bool{}
		for _, name := range a.Groups[group] {
			theirs[name] = true
		}

		ours := map[string]bool{}
		for _, host := range inventory.Members(group) {
			ours[host.Name] = true
			if !theirs[host.Name] {
				return "Ansible does not find " + host.Name + " in [" + group + "]"
			}
		}

		for _, name := range a.Groups[group] {
			if !ours[name] {
				return "Ansible finds " + strconv.Quote(name) + " in [" + group + "], but carbonio-check does not"
			}
		}
	}
	return ""
}
