package system

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var cpuCheck = &checks.Check{
	ID:      "system.cpu",
	Title:   "The node has the CPUs that its components need",
	Why:     "With fewer, the services of a node start so slowly that their first setup times out.",
	Manual:  "nproc",
	Remedy:  checks.Fixf("Give the machine more CPUs, or set policy.profiles to what was agreed with Zextras."),
	Sources: sizingDocumentationSources,
	Probes:  []checks.AnyProbe{cpuProbe},
}

var memoryCheck = &checks.Check{
	ID:    "system.memory",
	Title: "The node has the memory that its components need",
	Why: "The Java heap, MariaDB and PostgreSQL each take a share, and some twenty services use the rest. The " +
		"kernel keeps a part: 16 GB show as 15.6 GiB or less, so up to 10 % less still passes.",
	Manual:  "free -h",
	Remedy:  checks.Fixf("Give the machine more memory, or set policy.profiles to what was agreed with Zextras."),
	Sources: sizingDocumentationSources,
	Probes:  []checks.AnyProbe{memoryProbe},
}

var sizingDocumentationSources = []platform.Source{
	platform.SourceManualSingleServer.WithDetail("2024-2025"),
	platform.SourceManualMultiServer.WithDetail("2023-11"),
	platform.SourcePolicy.WithDetail("sizes are agreed with Zextras"),
}

var (
	cpuProbe    = checks.NewLocalProbe("cpu", observeCPUCount)
	memoryProbe = checks.NewLocalProbe("memory", observeMemoryBytes)
)

func observeCPUCount(ctx context.Context, host checks.Host) (int, error) {
	return host.Machine.CPUs(ctx)
}

func observeMemoryBytes(ctx context.Context, host checks.Host) (uint64, error) {
	return host.Machine.Memory(ctx)
}

const (
	// maxReservedMemoryFraction is the part of the memory that the kernel and the firmware may keep for themselves.
	// RHEL 9 reserves up to 256 MiB for its crash kernel alone.
	maxReservedMemoryFraction = 0.10

	// minCarbonioFilesMemoryGB is the least memory that a node with Carbonio Files needs.
	minCarbonioFilesMemoryGB = 6

	bytesPerGiB = 1 << 30
)

// sizingProfile returns the minimum size of a machine for the node's components.
func sizingProfile(scope checks.Scope, node string) platform.Profile {
	return platform.SizingProfileFor(checks.SizingProfilesSetting.Value(scope), scope.Node(node), scope.Topology)
}

func judgeCPU(result nodeResult[int]) checks.Finding {
	node, cpus := result.Vantage, result.data
	profile := sizingProfile(result.scope, node)

	switch {
	case profile.CPUs == 0:
		return cpuCheck.Skip(result, node, "policy.profiles has no size for the components of this node")

	case cpus < profile.CPUs:
		advice := checks.Fixf("Give %s %d CPUs, or set policy.profiles to what was agreed with Zextras.", node, profile.CPUs)
		return cpuCheck.Warn(result, node, "the node has fewer CPUs than its components need").
			Got("%d", cpus).
			Want("%d (%s)", profile.CPUs, profile.Name).
			WithRemedy(advice)
	}
	return cpuCheck.Pass(result, node, "the node has %d CPUs", cpus)
}

func judgeMemory(result nodeResult[uint64]) checks.Finding {
	node, memoryBytes := result.Vantage, result.data
	profile := sizingProfile(result.scope, node)
	memory := checks.Textf("%.1f GiB", float64(memoryBytes)/bytesPerGiB)

	switch {
	case result.scope.Node(node).Has(platform.ComponentFiles) && isBelowNominalMemory(memoryBytes, minCarbonioFilesMemoryGB):
		advice := checks.Fixf("Give %s %g GB of memory.", node, max(profile.MemoryGB, minCarbonioFilesMemoryGB))
		return memoryCheck.Fail(result, node,
			"Files needs 4 GB to start, and its node at least %d GB", minCarbonioFilesMemoryGB).
			Got("%s", memory).
			Want("at least %d GB", minCarbonioFilesMemoryGB).
			WithSources(platform.SourceManualRequirements).
			WithRemedy(advice)

	case profile.MemoryGB == 0:
		return memoryCheck.Skip(result, node, "policy.profiles has no size for the components of this node")

	case isBelowNominalMemory(memoryBytes, profile.MemoryGB):
		advice := checks.Fixf(
			"Give %s %g GB of memory, or set policy.profiles to what was agreed with Zextras.", node, profile.MemoryGB)
		return memoryCheck.Warn(result, node, "the node has less memory than its components need").
			Got("%s", memory).
			Want("%g GB (%s)", profile.MemoryGB, profile.Name).
			WithRemedy(advice)
	}
	return memoryCheck.Pass(result, node, "the node has %s of memory", memory)
}

// isBelowNominalMemory reports whether memoryBytes is less than the kernel reports on a machine that is sold with
// nominalGB.
func isBelowNominalMemory(memoryBytes uint64, nominalGB float64) bool {
	return float64(memoryBytes) < nominalGB*bytesPerGiB*(1-maxReservedMemoryFraction)
}
