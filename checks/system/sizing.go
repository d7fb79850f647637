package system

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/amount"
	"carbonio-check/platform"
)

var cpuCheck = &checks.Check{
	ID:      "system.cpu",
	Title:   "The node has enough CPUs for its components",
	Why:     "With too few CPUs, services start so slowly that their initial setup can time out.",
	Manual:  "nproc",
	Remedy:  checks.Fixf("Add CPUs to the machine, or set policy.profiles to the sizes agreed with Zextras."),
	Sources: sizingDocumentationSources,
	Probes:  []checks.AnyProbe{cpuProbe},
}

var memoryCheck = &checks.Check{
	ID:    "system.memory",
	Title: "The node has enough memory for its components",
	Why: "With too little memory, services run slowly or are killed by the kernel. Up to 10 % less than the required " +
		"size still passes, because the kernel reserves some memory. For example, a machine with 16 GB reports 15.6 " +
		"GiB or less.",
	Manual:  "free -h",
	Remedy:  checks.Fixf("Add memory to the machine, or set policy.profiles to the sizes agreed with Zextras."),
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
	cpuCount := checks.CountOf(cpus, "CPU")

	switch {
	case profile.CPUs == 0:
		return cpuCheck.Skip(result, node, "policy.profiles sets no CPU count for this node's components")

	case cpus < profile.CPUs:
		advice := checks.Fixf("Increase %s to %d CPUs, or set policy.profiles to the sizes agreed with Zextras.", node, profile.CPUs)
		return cpuCheck.Warn(result, node, "the node has %s, but its components need %d", cpuCount, profile.CPUs).
			Got("%d", cpus).
			Want("%d (%s)", profile.CPUs, profile.Name).
			WithRemedy(advice)
	}
	return cpuCheck.Pass(result, node, "the node has %s", cpuCount)
}

func judgeMemory(result nodeResult[uint64]) checks.Finding {
	node, memoryBytes := result.Vantage, result.data
	profile := sizingProfile(result.scope, node)
	memory := amount.BinarySize(memoryBytes)

	switch {
	case result.scope.Node(node).Has(platform.ComponentFiles) && isBelowNominalMemory(memoryBytes, minCarbonioFilesMemoryGB):
		advice := checks.Fixf("Increase the memory of %s to %g GB.", node, max(profile.MemoryGB, minCarbonioFilesMemoryGB))
		return memoryCheck.Fail(result, node,
			"the node has %s of memory, but Carbonio Files needs at least %d GB", memory, minCarbonioFilesMemoryGB).
			Got("%s", memory).
			Want("at least %d GB", minCarbonioFilesMemoryGB).
			WithSources(platform.SourceManualRequirements).
			WithRemedy(advice)

	case profile.MemoryGB == 0:
		return memoryCheck.Skip(result, node, "policy.profiles sets no memory size for this node's components")

	case isBelowNominalMemory(memoryBytes, profile.MemoryGB):
		advice := checks.Fixf(
			"Increase the memory of %s to %g GB, or set policy.profiles to the sizes agreed with Zextras.", node, profile.MemoryGB)
		return memoryCheck.Warn(result, node, "the node has %s of memory, but its components need %g GB", memory, profile.MemoryGB).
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
