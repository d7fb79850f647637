// Package programs is the one table of what we know about the programs of a Carbonio platform: their names, units, ports,
// logs and data, what they need, and the commands that control them.
//
// The table is in table.go. A module names a program by its variable, such as [Postfix], and never spells out its unit.
package programs

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Program is a server that runs as one systemd unit, or that zmcontrol starts. Those in the table can be compared by
// their addresses.
type Program struct {
	// Name is what administrators call the program. It fits into "NAME on NODE does not respond".
	Name string
	// Unit is the systemd unit, without ".service".
	Unit string
	// Processes are the kernel's names for the processes that hold the program's ports, if they are known.
	Processes []string
	// JavaArgument tells the program's JVM from others.
	JavaArgument string
	// PerlScript is the start of the path, or of the title, of a program that Perl runs.
	PerlScript string
	// ConsulServices are the services that the program provides in the mesh. The first is its main one.
	ConsulServices []string
	// LDAPServices are the values of zimbraServiceEnabled that need the program. It is switched off if the node's LDAP entry
	// has none of them. The list is empty if LDAP has no switch for the program.
	LDAPServices []string
	// Components are the roles whose ports the program serves, unless another one lists the port in Ports.
	Components []platform.Component
	// Ports are the program's further TCP ports.
	Ports []int
	// Logs are the files with the errors that do not reach the unit's journal. The syslog lines of a process that exits at
	// once often lack their unit there, and zmcontrol starts programs without one.
	Logs []Log
	// Output is the file that receives the standard error of the program's JVM, if there is one.
	Output string
	// Data is what the program keeps on disk, if anything.
	Data checks.DataStore
	// OwnDir is a directory in which every file belongs to the program's user, if one is known.
	OwnDir string
	// Requires is the program on the same node without which this one cannot run, or nil.
	Requires *Program
	// Members are the programs that zmcontrol starts with this one, and lists only in its row.
	Members []*Program
	// AsksConfigd is set if the unit's ExecStartPre is known to fail until configd listens.
	AsksConfigd bool
	// UsesHostname is set if the program does not start on a renamed machine, because its files have the old name.
	UsesHostname bool

	// Impact completes the sentence "this stops …".
	Impact string
	// IsMinor is set if users do not notice that the program is down.
	IsMinor bool
	// IsOptional is set if the program runs only where it is enabled, and so may be stopped on a healthy node.
	IsOptional bool

	// Reload makes the running program use its changed files. If it is empty, that takes a restart.
	Reload shell.Command
	// RestartInterrupts completes the sentence "this interrupts …", for a program that a fix restarts to load a setting.
	RestartInterrupts string
	// Generated are the files that configd writes for the program. The first is the main one.
	Generated []GeneratedFile

	// awaits are the further programs that may make this one fail while they start, if they are on the same node.
	awaits []*Program
	// user is the user that a program other than a mail service runs as, if that is known.
	user string
	// script controls the program where zmcontrol starts the mail services. It is empty if systemd starts it everywhere.
	script string
	// zmcontrolNames are the names under which zmcontrol and configd list the program.
	zmcontrolNames []string
	// configSections are the parts of configd.cf that write the program's files from LDAP.
	configSections []string
	// restartByScript replaces the script's action "restart", if that can leave the program stopped.
	restartByScript shell.Command
	// isFilter is set if an administrator can switch the program off, and keep the MTA.
	isFilter bool
}

// A Log is a file in which a program reports its errors.
type Log struct {
	Path string
	// Tag is the start of the program's syslog tag, if other programs write to the file too.
	Tag string
}

const (
	sidecarUnitSuffix    = "-sidecar"
	sidecarServiceSuffix = "-sidecar-proxy"
)

// find returns the first program of the table that matches, or nil.
func find(matches func(*Program) bool) *Program {
	if i := slices.IndexFunc(All, matches); i >= 0 {
		return All[i]
	}
	return nil
}

// ByUnit returns the program of a unit, which may end in ".service". One that the table lacks is named after its unit.
func ByUnit(unit string) *Program {
	unit = strings.TrimSuffix(unit, ".service")
	if program := find(func(p *Program) bool { return p.Unit == unit }); program != nil {
		return program
	}
	return &Program{Name: unit, Unit: unit, IsMinor: strings.Contains(unit, "-exporter")}
}

// ByConsulService returns the program that provides a service in the mesh. The name "" stands for the agent itself. An
// unknown service is assumed to have a unit of the same name.
func ByConsulService(service string) *Program {
	if service == "" {
		return Consul
	}
	if name, isSidecar := strings.CutSuffix(service, sidecarServiceSuffix); isSidecar {
		return SidecarOf(name)
	}

	if program := find(func(p *Program) bool { return slices.Contains(p.ConsulServices, service) }); program != nil {
		return program
	}
	return ByUnit(service)
}

// SidecarOf returns the proxy through which a service uses the mesh.
func SidecarOf(service string) *Program { return ByUnit(service + sidecarUnitSuffix) }

// ByZmcontrolName returns the program that zmcontrol lists under a name. One that the table lacks keeps that name.
func ByZmcontrolName(name string) *Program {
	if program := find(func(p *Program) bool { return slices.Contains(p.zmcontrolNames, name) }); program != nil {
		return program
	}
	return &Program{Name: name, Unit: name}
}

// ByScript returns the program that a control script starts, or nil.
func ByScript(script string) *Program {
	return find(func(p *Program) bool { return p.IsMailService() && p.script == script })
}

// PortSpec returns the description of a port that is open to other nodes, or the zero value if it is none of Carbonio's.
func PortSpec(number int, protocol string) platform.Port {
	if i := slices.IndexFunc(platform.Ports, func(spec platform.Port) bool { return !spec.Local && spec.Covers(number, protocol) }); i >= 0 {
		return platform.Ports[i]
	}
	return platform.Port{}
}

// ByPort returns the program that should listen on a port, or nil if that is none of Carbonio's.
func ByPort(port platform.Port) *Program {
	if port.Exporter {
		return nil
	}

	if program := find(func(p *Program) bool { return slices.Contains(p.Ports, port.Number) }); program != nil {
		return program
	}
	return find(func(p *Program) bool { return slices.Contains(p.Components, port.Component) })
}

// PortOwnerRefs returns the reference to the finding on the unit that should listen on a port of a node, if there is one.
func PortOwnerRefs(node string, port platform.Port) []checks.FindingRef {
	if owner := ByPort(port); owner != nil {
		return []checks.FindingRef{owner.Ref(node)}
	}
	return nil
}

// unitsByMemberCheck maps each check that queries a cluster's member, which is its target, to that member's unit.
var unitsByMemberCheck = map[string]string{
	checks.DirectoryReachableID: LDAP.Unit,
	checks.KafkaBrokersID:       Kafka.Unit,
	checks.MeshAgentID:          Consul.Unit,
	checks.PostgresAgreementID:  Patroni.Unit,
	checks.ZooKeeperModeID:      ZooKeeper.Unit,
}

// UnitOfMemberCheck returns the unit of the cluster members that a check queries, or "" for any other check.
func UnitOfMemberCheck(checkID string) string { return unitsByMemberCheck[checkID] }

// IsClusterMember reports whether a unit is that of a cluster's member, which may respond although it has not joined.
func IsClusterMember(unit string) bool {
	return slices.Contains(slices.Collect(maps.Values(unitsByMemberCheck)), unit)
}

// UnitsWithData returns the units that cannot work without a store's files.
func UnitsWithData(store checks.DataStore) []string {
	var units []string
	for _, program := range All {
		if program.Data == store {
			units = append(units, program.Unit)
		}
	}
	return units
}

// UnitFile returns the full name of the program's service unit.
func (p *Program) UnitFile() string { return p.Unit + ".service" }

// Ref returns the reference to the finding on the program's unit on a node.
func (p *Program) Ref(node string) checks.FindingRef { return checks.UnitRef(p.Unit, node) }

// ConsulService returns the program's main service in the mesh, or "".
func (p *Program) ConsulService() string {
	switch {
	case len(p.ConsulServices) > 0:
		return p.ConsulServices[0]
	case p.IsSidecar():
		return WithoutSidecar(p.Unit) + sidecarServiceSuffix
	case slices.Contains(meshServices, p):
		return p.Unit
	}
	return ""
}

// User returns the user and group that the program runs as, or "" if that is unknown. Postfix has several.
func (p *Program) User() string {
	if p.IsMailService() && p != Postfix {
		return "zextras"
	}
	return p.user
}

// IsListed reports whether the table has the program.
func (p *Program) IsListed() bool { return slices.Contains(All, p) }

// IsSidecar reports whether the program is the proxy through which a service uses the mesh.
func (p *Program) IsSidecar() bool { return strings.HasSuffix(p.Unit, sidecarUnitSuffix) }

// WithoutSidecar returns the service whose sidecar a unit is. It returns any other unit as it is.
func WithoutSidecar(unit string) string { return strings.TrimSuffix(unit, sidecarUnitSuffix) }

// IsMailService reports whether the program belongs to one of the [MailTargets], which zmcontrol replaces on older systems.
func (p *Program) IsMailService() bool { return p.script != "" }

// IsRunByZmcontrol reports whether the program has no unit on a system, because zmcontrol starts it.
func (p *Program) IsRunByZmcontrol(system checks.OS) bool {
	return p.IsMailService() && system.UsesZmcontrol()
}

// IsIndispensable reports whether the program's role cannot do without it.
func (p *Program) IsIndispensable() bool { return !p.isFilter && !p.IsMinor && !p.IsOptional }

// NeedsConsul reports whether the program cannot start without Consul. The message broker takes a lock there.
func (p *Program) NeedsConsul() bool { return p == Broker || p.IsSidecar() }

// DependsOn reports whether the program requires another one, directly or through others.
func (p *Program) DependsOn(other *Program) bool {
	return p.Requires != nil && (p.Requires == other || p.Requires.DependsOn(other))
}

// Needs returns all programs on the same node that may make this one fail while they start, directly or through others.
func (p *Program) Needs() []*Program {
	direct := slices.Clone(p.awaits)
	switch {
	case p.Requires != nil:
		direct = append(direct, p.Requires)
	case p.IsSidecar():
		direct = append(direct, Consul)
	case slices.Contains(meshServices, p):
		direct = append(direct, Consul, SidecarOf(p.Unit))
	}

	needs := direct
	for _, need := range direct {
		needs = xslices.AppendMissing(needs, need.Needs()...)
	}
	return needs
}
