package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// resolveTimeout bounds what the system's resolver may take to name this node
// and the addresses that neither inventory nor /etc/hosts holds: a dead
// resolver is a finding, not a reason to wait.
const resolveTimeout = 2 * time.Second

// scope finds out who we are, what the platform is, and what to judge against.
func (f *flags) scope(ctx context.Context, sel runner.Selection) (checks.Scope, checks.Host, error) {
	host, err := f.host(sel)
	if err != nil {
		return checks.Scope{}, host, err
	}
	if f.brief != nil {
		host.Secret = f.brief.secret
	}
	settings, err := f.settings()
	if err != nil {
		return checks.Scope{}, host, err
	}
	var installed []platform.Component
	if f.phase == "" || f.phase == string(checks.Upgrade) || !f.knowsPlatform() { // it takes 3 ms
		installed, err = machine.Installed(ctx, host)
	}
	if err != nil && f.phase == "" && !sel.Only("inventory") {
		return checks.Scope{}, host, fmt.Errorf("cannot determine whether Carbonio is installed here: %w; use --phase", err)
	}
	var upgrade platform.Release
	if f.phase == string(checks.Upgrade) {
		if upgrade, err = platform.ParseRelease(f.to); err != nil {
			return checks.Scope{}, host, fmt.Errorf("--to: %w", err)
		}
		if len(installed) == 0 && !sel.Anywhere() {
			return checks.Scope{}, host, errors.New("there is no Carbonio on this machine to upgrade: before an installation, run carbonio-check all --phase preinstall")
		}
	}
	self := checks.Vantage{Phase: f.phaseOr(len(installed) > 0)}
	if self.Release, self.ReleaseFrom, err = f.releaseOf(host); err != nil {
		return checks.Scope{}, host, err
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	var topology platform.Topology
	if self.Node, topology, err = f.topology(ctx, host, installed, sel); err != nil {
		return checks.Scope{}, host, err
	}
	self.OS, _ = machine.ReadOS(host) // its absence is a finding of system.os
	return checks.Scope{
		Topology: topology, Release: self.Release, Upgrade: upgrade, Settings: settings,
		Vantages: []checks.Vantage{self},
	}, host, nil
}

func (f *flags) phaseOr(installed bool) checks.Phase {
	switch {
	case f.phase != "" && f.phase != string(checks.Upgrade):
		return checks.Phase(f.phase)
	case installed:
		return checks.Health
	}
	return checks.Preinstall
}

// thisMachine is a variable so that the commands of the manual can be tested on a node of the demo.
var thisMachine = machine.Local

// host is the machine to look at. Where none can be looked at, an inventory can
// be judged all the same.
func (f *flags) host(sel runner.Selection) (checks.Host, error) {
	if sel.Only("inventory") && !machine.Supported {
		return machine.Files(f.root)
	}
	return thisMachine(f.root, f.timeout)
}

// releaseOf is the release to judge a node by, and the sign that it was read from.
func (f *flags) releaseOf(host checks.Host) (platform.Release, string, error) {
	if f.release != "" {
		r, err := platform.ParseRelease(f.release)
		return r, "--release", err
	}
	switch r, from, err := machine.Release(host); {
	case err != nil:
		return platform.Newest, checks.ReleaseFromDefault + ", because " + err.Error(), nil
	case !r.IsZero():
		return r, from, nil
	}
	if old, _ := carbonio.HasZooKeeper(host); old { // a node with Kafka alone has no file with its release
		return platform.R25_6, checks.ReleaseFromZooKeeperDefault, nil
	}
	return platform.Newest, checks.ReleaseFromDefault, nil
}

// maxHostsFile is how large an /etc/hosts may be in which the nodes are looked up, in bytes: one
// with a list of blocked names is too large to be judged, and has their addresses all the same.
const maxHostsFile = 8 << 20

// topology reads the inventory, or makes do without one, and says which of its
// nodes this is.
func (f *flags) topology(ctx context.Context, host checks.Host, installed []platform.Component, sel runner.Selection) (string, platform.Topology, error) {
	text, _ := host.ReadUpTo("etc/hosts", maxHostsFile) // what is wrong with it is a finding of hosts.syntax
	lines := platform.ParseHosts(text)
	self := strings.ToLower(f.as)
	switch {
	case self != "":
	case sel.Only("inventory"): // a gate on a file needs no network
		self = kernelName(host)
	default:
		self = ownName(ctx, host)
	}
	var t platform.Topology
	inv, err := f.readInventory()
	if err != nil {
		return "", t, err
	}
	if inv == nil {
		t = platform.WithoutInventory(self, installed, lines)
	} else {
		t = inv.Topology()
		node, known := identify(t, self)
		if !known && !sel.Anywhere() {
			return "", t, notInInventory(self, inv.File, t, f.as != "")
		}
		self = node
	}
	if sel.Only("inventory") {
		return self, t.Resolve(platform.HostsMap(lines), nil), nil
	}
	return self, t.Resolve(platform.HostsMap(lines), lookup(ctx, host)), nil
}

// knowsPlatform says whether an inventory was given.
func (f *flags) knowsPlatform() bool {
	return len(f.inventory) > 0 || f.brief != nil && f.brief.Inventory != nil
}

// readInventory is the one that was given; nil where none was.
func (f *flags) readInventory() (*platform.Inventory, error) {
	switch {
	case f.brief != nil:
		return f.brief.Inventory, nil
	case len(f.inventory) == 0:
		return nil, nil
	}
	return platform.ReadInventory(f.inventory...)
}

// lookup asks the host's own resolver for addresses.
func lookup(ctx context.Context, host checks.Host) func(string) ([]netip.Addr, error) {
	return func(name string) ([]netip.Addr, error) { return host.Network.Lookup(ctx, name) }
}

// ownName is what this machine calls itself: hostname -f, which asks the
// system's resolver, else the kernel's name.
func ownName(ctx context.Context, host checks.Host) string {
	if name, err := host.Run(ctx, "hostname", "-f"); err == nil && strings.TrimSpace(name) != "" {
		return strings.ToLower(strings.TrimSpace(name))
	}
	return kernelName(host)
}

// kernelName is what the machine calls itself without asking anybody.
func kernelName(host checks.Host) string {
	if name, err := host.Machine.Hostname(); err == nil && name != "" {
		return strings.ToLower(name)
	}
	if name, err := host.ReadFile("etc/hostname"); err == nil && strings.TrimSpace(name) != "" {
		return strings.ToLower(strings.TrimSpace(name))
	}
	return "localhost"
}

// identify finds this machine among the nodes by its name, or by its short name
// when only one node has it: that the two differ is a finding of system.hostname.
func identify(t platform.Topology, self string) (string, bool) {
	if n, ok := t.Node(self); ok {
		return n.Name, true
	}
	short, _, _ := strings.Cut(self, ".")
	var found []string
	for _, n := range t.Nodes {
		if s, _, _ := strings.Cut(n.Name, "."); strings.EqualFold(s, short) {
			found = append(found, n.Name)
		}
	}
	if len(found) == 1 {
		return found[0], true
	}
	return self, false
}

func notInInventory(self, file string, t platform.Topology, given bool) error {
	var names []string
	for _, n := range t.Nodes {
		names = append(names, n.Name)
	}
	if n := platform.Nearest(self, names); n != "" && given {
		return fmt.Errorf("--as %s: no such node in %s: did you mean %s?", self, file, n)
	}
	if given {
		return fmt.Errorf("--as %s: no such node in %s", self, file)
	}
	return fmt.Errorf("this machine is called %s, which is not a node of %s: if it is one, its hostname is wrong (--as NAME checks it as that node, and shows the fix); if not, check the nodes from here with carbonio-check fleet -i %[2]s, or only the inventory and the control node with carbonio-check inventory control -i %[2]s", self, file)
}
