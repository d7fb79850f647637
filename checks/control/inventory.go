package control

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A reading is what ansible-inventory makes of the inventory. Its complaints are not kept: they
// quote lines of the file, which may hold a password.
type reading struct {
	Absent  bool                `json:"absent,omitempty"` // the files are on another machine
	Refused bool                `json:"refused,omitempty"`
	Groups  map[string][]string `json:"groups,omitempty"` // the hosts of those that are compared, sorted
}

// compared are the groups that the playbooks read.
var compared = func() []string {
	var out []string
	for _, c := range platform.Components {
		out = append(out, string(c.Component))
	}
	return append(out, "all")
}()

func inventoryFiles(scope checks.Scope, host checks.Host) ([]checks.Target[[]string], error) {
	inv := scope.Topology.Inventory
	if inv == nil {
		return nil, nil
	}
	if c, _ := stand(host, placeOf(scope)); c.elsewhere(scope, scope.Self().Node) != "" {
		return nil, nil
	}
	files := []string{inv.Path}
	for _, other := range inv.Others {
		file, err := filepath.Abs(other)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return []checks.Target[[]string]{{Name: inv.File, Ask: files}}, nil
}

// graph asks for hosts and groups, and for no variable. Ansible runs no inventory as a script,
// and leaves neither ~/.ansible nor a log behind.
var graph = []string{
	"LC_ALL=C.UTF-8", "PYTHONDONTWRITEBYTECODE=1", "ANSIBLE_HOME=/dev/null", "ANSIBLE_LOCAL_TEMP=/tmp", "ANSIBLE_LOG_PATH=/dev/null",
	"ANSIBLE_ASK_VAULT_PASS=0", "ANSIBLE_INVENTORY_ENABLED=yaml,ini", "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=1", "ansible-inventory", "--graph",
}

func observeReading(ctx context.Context, host checks.Host, t checks.Target[[]string]) (reading, error) {
	_, home := account(host)
	args := append([]string{"HOME=" + home}, graph...)
	for _, file := range t.Ask {
		if there, err := host.Exists(file); !there || file == "" {
			return reading{Absent: err == nil}, err
		}
		args = append(args, "-i", file)
	}
	out, err := host.Run(ctx, "env", args...)
	switch exit, failed := errors.AsType[*checks.ExitError](err); {
	case failed && strings.Contains(exit.Stderr, "Completely failed to parse"):
		return reading{Refused: true}, nil
	case failed:
		return reading{}, &checks.ExitError{Name: "ansible-inventory", Code: exit.Code}
	case err != nil:
		return reading{}, err
	case !strings.Contains(out, "@all:"):
		return reading{}, errors.New("ansible-inventory printed no groups")
	}
	return reading{Groups: parseGraph(out)}, nil
}

// parseGraph reads lines such as "  |--@group:" and "  |  |--host".
func parseGraph(out string) map[string][]string {
	groups, above := map[string][]string{}, []string{"all"}
	for line := range strings.Lines(out) {
		indent, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "|--")
		if !ok {
			continue
		}
		above = above[:min(len(above), strings.Count(indent, "|")+1)]
		if group, ok := strings.CutPrefix(name, "@"); ok {
			above = append(above, strings.TrimSuffix(group, ":"))
			continue
		}
		for _, group := range above {
			if slices.Contains(compared, group) {
				groups[group] = append(groups[group], name)
			}
		}
	}
	for group, hosts := range groups {
		slices.Sort(hosts)
		groups[group] = slices.Compact(hosts)
	}
	return groups
}

// judgeReading compares what the Ansible of a machine has read with the inventory.
func (v view) judgeReading(seen map[string]checks.ProbeResult[[]string, reading]) checks.Finding {
	inv := v.scope.Topology.Inventory
	s, asked := seen[v.Vantage]
	r, got := s.Data()
	switch _, known := v.Data(); {
	case !known:
		return sameInventory.UnknownFromProbe(v, v.Vantage)
	case v.why != "" || inv == nil:
		return sameInventory.Skip(v, v.Vantage, "%s", cmp.Or(v.why, "no inventory given: -i FILE"))
	case !asked:
		return sameInventory.Skip(v, inv.File, "ansible-inventory was not run")
	case !got:
		return sameInventory.UnknownFromProbe(s, inv.File).CausedBy(ansible.Ref(v.Vantage))
	case r.Absent:
		return sameInventory.Skip(s, inv.File, "the inventory is not on this machine")
	}
	problem := r.differs(inv)
	if problem == "" {
		return sameInventory.Pass(s, inv.File, "Ansible finds the same hosts in each Carbonio group")
	}
	return next(v.scope, v.Vantage, sameInventory)(s, inv.File, "%s", problem).
		WithRemedy(checks.RunHere("ansible-inventory --graph -i "+strings.Join(s.Target.Ask, " -i ")+"   # its warnings name the line").Repeatable(), s.Target.Ask...)
}

// differs is the first difference; empty without one.
func (r reading) differs(inv *platform.Inventory) string {
	if r.Refused {
		return "Ansible refuses the inventory"
	}
	for _, group := range compared {
		ours, theirs := map[string]bool{}, map[string]bool{}
		for _, name := range r.Groups[group] {
			theirs[name] = true
		}
		for _, h := range inv.Members(group) {
			if ours[h.Name] = true; !theirs[h.Name] {
				return "Ansible does not find " + h.Name + " in [" + group + "]"
			}
		}
		for _, name := range r.Groups[group] {
			if !ours[name] {
				return "Ansible finds " + strconv.Quote(name) + " in [" + group + "], and carbonio-check does not"
			}
		}
	}
	return ""
}
