package system

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
)

// summarize returns a line such as "Ubuntu 24.04.5 LTS, 8 CPUs, 24 GiB of memory".
func summarize(subject summary.Subject) string {
	describeCPUs := func(count int) string { return english.Count(count, "CPU") }
	describeMemory := func(size amount.BinarySize) string { return size.String() + " of memory" }

	return summary.Join(
		summary.Read[checks.OS](subject, osCheck).Common(nameOfOS),
		summary.Read[int](subject, cpuCheck).Worst(summary.Lowest, describeCPUs),
		summary.Read[amount.BinarySize](subject, memoryCheck).Worst(summary.Lowest, describeMemory),
	)
}
