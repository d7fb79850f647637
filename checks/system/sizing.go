package system

import (
	"cmp"
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

var cpuCheck = &checks.Check{
	ID:       checkid.SystemCPU,
	Title:    "The node has enough CPUs for its components",
	Headline: checks.Headline{Problem: "the node has too few CPUs", Repair: "the node now has enough CPUs"},
	Why: "With too few CPUs, services start so slowly that their initial setup can time out. A single server " +
		"needs 4 CPUs for Community Edition. For Advanced, it needed 8 in 2025.",
	Manual:  "nproc",
	Remedy:  checks.Fixf("Add CPUs to the machine, or set policy.profiles to the sizes agreed with Zextras."),
	Sources: sizingDocumentationSources,
	Probes:  []checks.AnyProbe{cpuProbe},
	Limits: []string{
		"Too few CPUs are only a warning.",
		limits.CommunitySize,
	},
}

var memoryCheck = &checks.Check{
	ID:       checkid.SystemMemory,
	Title:    "The node has enough memory for its components",
	Headline: checks.Headline{Problem: "the node has too little memory", Repair: "the node now has enough memory"},
	Why: "With too little memory, services run slowly or are killed by the kernel. Up to 10 % less than the required " +
		"size still passes, because the kernel reserves some memory. For example, a machine with 16 GB reports 15.6 " +
		"GiB or less. A single server needs 16 GB for Community Edition. For Advanced, it needed 24 GB in 2025.",
	Manual:  "free -h",
	Remedy:  checks.Fixf("Add memory to the machine, or set policy.profiles to the sizes agreed with Zextras."),
	Sources: sizingDocumentationSources,
	Probes:  []checks.AnyProbe{memoryProbe},
	Limits: []string{
		limits.Sentence("Too little memory is a warning. Until Carbonio's packages are installed, a node fails below %s GB, less "+
			"15 %% for the kernel. One that is or may be a mailstore fails below %s GB, less 10 %%.", sizing.MemoryGB, sizing.MailstoreMemoryGB),
		limits.OwnFloors,
		limits.Sentence("A node that is known to have Carbonio Files always fails below %s GB, which Zextras requires.", minCarbonioFilesMemoryGB),
		limits.CommunitySize,
	},
}

var sizingDocumentationSources = []platform.Source{
	sizing.SourceCommunity,
	platform.SourceManualSingleServer.WithDetail("2024-2025"),
	platform.SourceManualMultiServer.WithDetail("2023-11"),
	cite.Settings(checks.SizingProfilesSetting), // The sizes of a larger platform are agreed with Zextras.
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
	// maxReservedSmallMemoryFraction applies instead to the lowest floor, of which the same reserve is a larger part.
	maxReservedSmallMemoryFraction = 0.15

	// minCarbonioFilesMemoryGB is the least memory that a node with Carbonio Files needs.
	minCarbonioFilesMemoryGB = 6

	bytesPerGiB = 1 << 30
)

func judgeCPU(result pernode.Result[int]) checks.Finding {
	return summary.With(compareCPUsWithProfile(result), result.Data)
}

func compareCPUsWithProfile(result pernode.Result[int]) checks.Finding {
	node, cpus := result.Vantage, result.Data
	minimum := sizing.MinimumFor(result.Scope, node)
	cpuCount := checks.CountOf(cpus, "CPU")
	need := minimum.Describe(func(profile platform.Profile) checks.Text { return checks.Textf("%d", profile.CPUs) })

	switch {
	case minimum.CPUs == 0:
		return cpuCheck.Skip(result, node, "policy.profiles sets no CPU count for %s", minimum.DescribeRoles())
	case cpus >= minimum.CPUs:
		return minimum.Complete(cpuCheck.Pass(result, node, "the node has %s (%s)", cpuCount, need))
	}

	return minimum.Complete(cpuCheck.Warn(result, node, "the node has %s, but %s", cpuCount, need).
		Got("%d", cpus).
		Want("%d (%s)", minimum.CPUs, minimum.Name).
		WithRemedy(enlargeRemedy(minimum, shell.Sentencef("Increase the number of CPUs on %s to %d", node, minimum.CPUs))))
}

func judgeMemory(result pernode.Result[uint64]) checks.Finding {
	return summary.With(compareMemoryWithProfile(result), amount.BinarySize(result.Data))
}

func compareMemoryWithProfile(result pernode.Result[uint64]) checks.Finding {
	node, memoryBytes := result.Vantage, result.Data
	minimum := sizing.MinimumFor(result.Scope, node)
	memory := amount.BinarySize(memoryBytes)
	need := minimum.Describe(func(profile platform.Profile) checks.Text { return checks.Textf("%g GB", profile.MemoryGB) })

	// Without an inventory, a new server is only assumed to get Carbonio Files, so the floor decides.
	isAssumed := minimum.Floor.Applies() && result.Scope.Topology.Inventory == nil && len(result.Scope.Topology.Nodes) == 1 &&
		!result.Scope.Node(node).HasStatedRoles
	isTooSmallForFiles := result.Scope.Node(node).Has(platform.ComponentFiles) && isBelowNominalMemory(memoryBytes, minCarbonioFilesMemoryGB)

	floorFailure, isBelowFloor := judgeMemoryFloor(result, minimum)
	switch {
	case isTooSmallForFiles && !isAssumed:
		advice := checks.Fixf("Increase the memory of %s to %g GB.", node, max(minimum.MemoryGB, minCarbonioFilesMemoryGB))
		return memoryCheck.Fail(result, node,
			"the node has %s of memory, but Carbonio Files needs at least %d GB", memory, minCarbonioFilesMemoryGB).
			Got("%s", memory).
			Want("at least %d GB", minCarbonioFilesMemoryGB).
			WithSources(platform.SourceManualRequirements).
			WithRemedy(advice)

	case isBelowFloor:
		return floorFailure
	case minimum.MemoryGB == 0:
		return memoryCheck.Skip(result, node, "policy.profiles sets no memory size for %s", minimum.DescribeRoles())
	case !isBelowNominalMemory(memoryBytes, minimum.MemoryGB):
		return memoryCheck.Pass(result, node, "the node has %s of memory (%s)", memory, need)
	}

	return minimum.Complete(memoryCheck.Warn(result, node, "the node has %s of memory, but %s", memory, need).
		Got("%s", memory).
		Want("%g GB (%s)", minimum.MemoryGB, minimum.Name).
		WithRemedy(enlargeRemedy(minimum, shell.Sentencef("Increase the memory of %s to %g GB", node, minimum.MemoryGB))))
}

// judgeMemoryFloor returns the failure of a node with too little memory for an installation, or false.
func judgeMemoryFloor(result pernode.Result[uint64], minimum sizing.Minimum) (checks.Finding, bool) {
	node, memory := result.Vantage, amount.BinarySize(result.Data)
	fail := func(subject string, floorGB float64) checks.Finding {
		wantedGB := max(minimum.MemoryGB, floorGB)
		return memoryCheck.Fail(result, node, "the node has %s of memory, but %s", memory, minimum.Floor.Describe(subject, floorGB)).
			Got("%s", memory).
			Want("%g GB (%s)", wantedGB, cmp.Or(minimum.Name, subject)).
			WithRemedy(enlargeRemedy(minimum, shell.Sentencef("Increase the memory of %s to %g GB", node, wantedGB)))
	}

	floor := minimum.Floor
	anyNodeGB, mailstoreGB := floor.Memory(sizing.MemoryGB), floor.Memory(sizing.MailstoreMemoryGB)
	failsAnyNode := float64(result.Data) < anyNodeGB*bytesPerGiB*(1-maxReservedSmallMemoryFraction)
	failsMailstore := floor.Mailstore != "" && mailstoreGB > anyNodeGB && isBelowNominalMemory(result.Data, mailstoreGB)

	switch {
	case failsMailstore && failsAnyNode:
		return fail(floor.Mailstore, mailstoreGB), true
	case failsMailstore:
		return minimum.ForMailstore(fail(floor.Mailstore, mailstoreGB)), true
	case failsAnyNode:
		return fail("any node", anyNodeGB), true
	}
	return checks.Finding{}, false
}

// enlargeRemedy completes the advice to increase a size. Only the sizes of Advanced are agreed with Zextras.
func enlargeRemedy(minimum sizing.Minimum, increase shell.Command) checks.Remedy {
	if minimum.IsCommunity {
		return checks.Fixf("%s.", increase)
	}
	return checks.Fixf("%s, or set policy.profiles to the sizes agreed with Zextras.", increase)
}

// isBelowNominalMemory reports whether memoryBytes is less than the kernel reports on a machine that is sold with
// nominalGB.
func isBelowNominalMemory(memoryBytes uint64, nominalGB float64) bool {
	return float64(memoryBytes) < nominalGB*bytesPerGiB*(1-maxReservedMemoryFraction)
}
