package runner

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A Record is what one or more nodes saw, to be judged together.
type Record struct {
	Run   Run
	Asked Selection // by any of them
	Scope checks.Scope
	// Notes are what a reader of the report must know of how it was made: a file
	// that is cut, a node that was observed with other settings.
	Notes []string
	// Partial: something that was given could not be judged.
	Partial      bool
	Observations []checks.Observation
	nodes        map[string]Node // by vantage
}

// Nodes are what the record was made from, by name.
func (r Record) Nodes() []Node {
	return slices.SortedStableFunc(maps.Values(r.nodes), func(a, b Node) int { return strings.Compare(a.Name(), b.Name()) })
}

// normal is the name of a node as topologies spell it.
func normal(node string) string { return strings.ToLower(strings.TrimSuffix(node, ".")) }

// Merge puts what several nodes saw together, for one judgement: of the platform that most of
// them were told of. A file that was cut or changed, and a node that was told of another
// platform or that the inventory does not know, cost themselves and no other: what they do not
// hold is unknown.
func Merge(nodes []Node) (Record, error) {
	nodes, notes, err := distinct(nodes)
	if err != nil {
		return Record{}, err
	}
	if len(nodes) == 0 {
		return Record{}, errors.New("no observations to judge")
	}
	most, tie := leading(nodes)
	out := Record{
		Run: nodes[0].Run, Asked: nodes[0].Asked, Scope: most.Scope,
		Notes: append(notes, tie...), Partial: len(tie) > 0, nodes: map[string]Node{},
	}
	out.Scope.Vantages = nil
	ends := time.Time{}
	var topologies, views []platform.Topology
	for i, n := range nodes {
		if why := astray(n, most); why != "" {
			nodes[i].Fault, nodes[i].Cut, nodes[i].Planned = why, false, n.Planned.unusable()
		} else {
			topologies = append(topologies, n.Scope.Topology)
			if n.informed() && known(n.Scope.Topology, n.Name()) { // the control node may know them by other addresses
				views = append(views, n.Scope.Topology)
			}
		}
		out.Asked = out.Asked.join(n.Asked)
		out.Run.Interrupted = out.Run.Interrupted || n.Run.Interrupted
		if n.Run.Started.Before(out.Run.Started) {
			out.Run.Started = n.Run.Started
		}
		if e := n.Run.Started.Add(n.Run.Took); e.After(ends) {
			ends = e
		}
	}
	out.Scope.Topology = mergeTopologies(topologies).Agreed(views)
	for _, n := range nodes {
		if why := stranger(out.Scope.Topology, n); why != "" {
			out.Notes = append(out.Notes, n.Name()+" "+why+": what it saw is not judged")
			out.Partial = true
			continue
		}
		out.add(n)
	}
	if len(out.nodes) == 0 {
		return Record{}, errors.New("none of the observed nodes can be judged: " + strings.Join(out.Notes, "; "))
	}
	out.Run.Took = ends.Sub(out.Run.Started)
	out.Scope.Release = majority(out.Scope.PlatformVantages())
	return out, nil
}

// leading is a node that was told what most of them were: the inventory, where any has one, and
// the upgrade. Of as many the first decides, which is noted.
func leading(nodes []Node) (most Node, tie []string) {
	var camps [][]Node
	for _, n := range nodes {
		i := slices.IndexFunc(camps, func(c []Node) bool { return n.informed() == c[0].informed() && astray(n, c[0]) == "" })
		if i < 0 {
			i, camps = len(camps), append(camps, nil)
		}
		camps[i] = append(camps[i], n)
	}
	slices.SortStableFunc(camps, func(a, b []Node) int {
		if a[0].informed() != b[0].informed() {
			return map[bool]int{true: -1, false: 1}[a[0].informed()]
		}
		return len(b) - len(a)
	})
	most = camps[0][0]
	for _, other := range camps[1:] {
		if len(other) == len(camps[0]) && other[0].informed() == most.informed() {
			tie = append(tie, fmt.Sprintf("the nodes are split evenly between the inventory and upgrade of %s and those of %s: the latter are used", other[0].Name(), most.Name()))
		}
	}
	return most, tie
}

func (n Node) informed() bool { return n.Scope.Topology.Inventory != nil }

// astray is how what a node was told before it looked differs from what another one was; empty
// when it does not.
func astray(n, other Node) string {
	switch {
	case n.Scope.Upgrade != other.Scope.Upgrade:
		return fmt.Sprintf("it was not observed for the same upgrade as %s: observe both with the same --phase and --to", other.Name())
	case n.informed() && other.informed() && !sameInventory(n.Scope.Topology.Inventory, other.Scope.Topology.Inventory):
		return fmt.Sprintf("it was observed with a different inventory than %s: observe both with the same one", other.Name())
	}
	return ""
}

// sameInventory compares what is written in two, and not what one release notes more than another.
func sameInventory(a, b *platform.Inventory) bool {
	sameHost := func(a, b platform.Host) bool { return a.Name == b.Name && slices.Equal(a.Vars, b.Vars) }
	return a == b || slices.EqualFunc(a.Groups, b.Groups, func(a, b platform.Group) bool {
		return a.Name == b.Name && slices.Equal(a.Vars, b.Vars) && slices.Equal(a.Children, b.Children) && slices.EqualFunc(a.Hosts, b.Hosts, sameHost)
	})
}

// stranger is why what a node saw is no part of what the others did; empty when it
// is. Without the inventory it looked for nobody: a cluster of which it knows one
// member is not the platform's.
func stranger(t platform.Topology, n Node) string {
	switch {
	case t.Inventory == nil || n.Asked.Anywhere():
		return ""
	case !known(t, n.Name()):
		return "is not a node of the inventory"
	case n.Scope.Topology.Inventory == nil:
		return "was observed without the inventory of the others"
	}
	return ""
}

func known(t platform.Topology, name string) bool {
	_, ok := t.Node(name)
	return ok
}

// add takes what a node saw, of a file that was changed nothing.
func (r *Record) add(n Node) {
	if n.Fault != "" {
		r.Notes = append(r.Notes, fmt.Sprintf("%s: the observations of %s: %s", n.File, n.Name(), n.Fault))
		r.Partial = true
		if !n.Cut {
			n.Observations, n.Planned = nil, n.Planned.unlisted()
		}
	}
	r.nodes[n.Name()] = n
	r.Scope.Vantages = append(r.Scope.Vantages, n.Scope.Self())
	r.Observations = append(r.Observations, n.Observations...)
	if n.Fault != "" {
		r.missing(n)
	}
}

// missing adds what a node planned and its file does not hold.
func (r *Record) missing(n Node) {
	how := "cannot be used"
	if n.Cut {
		how = "are incomplete"
	}
	there := map[string]map[Target]bool{}
	for _, o := range n.Observations {
		key := o.Subject + "." + o.Kind
		if there[key] == nil {
			there[key] = map[Target]bool{}
		}
		there[key][Target{o.Target.Name, o.Target.Node, o.Target.Address}] = true
		for name, address := range o.Alike.All() {
			there[key][Target{name, name, address}] = true
		}
	}
	for _, look := range slices.Sorted(maps.Keys(n.Planned)) {
		subject, kind, _ := strings.Cut(look, ".")
		for _, t := range n.Planned[look] {
			if there[look][t] {
				continue
			}
			o := checks.Observation{
				Subject: subject, Kind: kind, Target: target(t.Name), Vantage: n.Name(), At: n.Run.Started,
				Unseen: &checks.ProbeError{Code: checks.CodeObservationMissing, Words: "the observations of " + n.Name() + " " + how + ": " + n.Fault},
			}
			o.Target.Node, o.Target.Address = t.Node, t.Address
			r.Observations = append(r.Observations, o)
		}
	}
}

// distinct sorts nodes by name. The same file given twice is counted once; two
// different ones of a node cannot be judged together. What is wrong is named.
func distinct(nodes []Node) (out []Node, notes []string, err error) {
	nodes = slices.Clone(nodes)
	slices.SortStableFunc(nodes, func(a, b Node) int { return strings.Compare(a.Name(), b.Name()) })
	for _, n := range nodes {
		switch last := len(out) - 1; {
		case last < 0 || out[last].Name() != n.Name():
			out = append(out, n)
		case out[last].digest != "" && out[last].digest == n.digest:
			notes = append(notes, fmt.Sprintf("%s repeats %s: counted once", n.File, out[last].File))
		default:
			return nil, nil, fmt.Errorf("%s is given twice, from runs %s (%s) and %s (%s): give one of them",
				n.Name(), out[last].Run.ID, out[last].File, n.Run.ID, n.File)
		}
	}
	return out, notes, nil
}

// majority is the release that most of the vantages have; of as many, the newer.
func majority(vantages []checks.Vantage) platform.Release {
	count := map[platform.Release]int{}
	for _, v := range vantages {
		count[v.Release]++
	}
	var most platform.Release
	for r, n := range count {
		if n > count[most] || n == count[most] && most.Before(r) {
			most = r
		}
	}
	return most
}

// mergeTopologies is the platform of the inventory or, without one, what all of them know.
func mergeTopologies(all []platform.Topology) platform.Topology {
	if i := slices.IndexFunc(all, func(t platform.Topology) bool { return t.Inventory != nil }); i >= 0 {
		return all[i]
	}
	out := all[0]
	out.Nodes = out.Nodes[:0:0]
	at := map[string]int{}
	for _, t := range all {
		for _, n := range t.Nodes {
			name := strings.ToLower(n.Name)
			if i, known := at[name]; !known {
				at[name], out.Nodes = len(out.Nodes), append(out.Nodes, n)
			} else if len(out.Nodes[i].Components) == 0 {
				out.Nodes[i].Components = n.Components
			}
		}
	}
	return out
}

// Compare notes what was seen that this carbonio-check, whose version is tool, cannot judge,
// and with which settings nodes were observed that are not those of whoever judges.
func (r *Record) Compare(suite checks.Suite, tool string) {
	unreadable := map[string]int{}
	for _, o := range r.Observations {
		readable := suite.ValidateData
		if r.nodes[o.Vantage].Run.Tool == tool { // it writes what it reads
			readable = suite.ValidateKind
		}
		if o.Kind != KindPlan && readable(o) != nil {
			unreadable[o.Vantage]++
		}
	}
	for _, node := range slices.Sorted(maps.Keys(unreadable)) {
		r.Notes = append(r.Notes, fmt.Sprintf("%s: %d observations are of a kind that this version does not know (%s): not judged", node, unreadable[node], r.nodes[node].Run.Tool))
		r.Partial = true
	}
	r.compareSettings(suite)
}

// compareSettings makes one note of all nodes that differ in the same settings.
func (r *Record) compareSettings(suite checks.Suite) {
	ours := Given(suite, r.Scope)
	nodes := map[string][]string{} // by the settings in which they differ
	for _, v := range r.Scope.Vantages {
		var differ []string
		theirs := r.nodes[v.Node].Settings
		both := maps.Clone(ours)
		maps.Copy(both, theirs)
		for _, key := range slices.Sorted(maps.Keys(both)) {
			if strings.HasPrefix(key, "policy.") && string(ours[key]) != string(theirs[key]) {
				differ = append(differ, key)
			}
		}
		if len(differ) > 0 {
			keys := strings.Join(differ, ", ")
			nodes[keys] = append(nodes[keys], v.Node)
		}
	}
	for _, keys := range slices.Sorted(maps.Keys(nodes)) {
		verb := "was"
		if len(nodes[keys]) > 1 {
			verb = "were"
		}
		r.Notes = append(r.Notes, fmt.Sprintf("%s %s observed with settings other than those used to judge: %s", some(nodes[keys]), verb, keys))
	}
}

// some names a few nodes, and how many more there are.
func some(nodes []string) string {
	const most = 4
	if len(nodes) <= most {
		return strings.Join(nodes, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(nodes[:most], ", "), len(nodes)-most)
}
