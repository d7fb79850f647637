package checks_test

import (
	"context"
	"fmt"
	"log"
	"testing/fstest"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// swappinessProbe collects a fact and decides nothing.
var swappinessProbe = checks.NewLocalProbe("swappiness", func(_ context.Context, host checks.Host) (int, error) {
	content, err := host.ReadFile("/proc/sys/vm/swappiness")
	if err != nil {
		return 0, err
	}

	var swappiness int
	_, err = fmt.Sscan(content, &swappiness)
	return swappiness, err
})

var maxSwappinessSetting = &checks.Setting[int]{
	Key:     "policy.swappiness",
	Default: 10,
	Doc:     "The highest value of vm.swappiness that passes.",
	Within:  checks.Between(0, 200),
}

var swappinessCheck = &checks.Check{
	ID:      "kernel.swappiness",
	Title:   "The kernel avoids swapping",
	Why:     "A JVM whose heap is swapped out pauses for a long time.",
	Manual:  "sysctl vm.swappiness",
	Remedy:  checks.Fixf("Make the kernel swap less.").RunHere("sysctl -w vm.swappiness=10"),
	Sources: []platform.Source{platform.SourcePolicy},
	Probes:  []checks.AnyProbe{swappinessProbe},
}

// judgeKernel decides and does no I/O.
func judgeKernel(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	limit := maxSwappinessSetting.Value(scope)

	var findings []checks.Finding
	for result := range swappinessProbe.Results(observations) {
		node := result.Vantage
		swappiness, ok := result.Data()

		switch {
		case !ok:
			findings = append(findings, swappinessCheck.UnknownFromProbe(result, node))
		case swappiness > limit:
			findings = append(findings,
				swappinessCheck.Warn(result, node, "vm.swappiness is %d; the limit is %d", swappiness, limit))

		default:
			findings = append(findings, swappinessCheck.Pass(result, node, "vm.swappiness is %d", swappiness))
		}
	}

	return findings, nil
}

// This example defines a module with one check, and runs it on a fake machine.
func Example() {
	suite, err := checks.Assemble(&checks.Module{
		Name:     "kernel",
		Checks:   []*checks.Check{swappinessCheck},
		Settings: []checks.AnySetting{maxSwappinessSetting},
		Judge:    judgeKernel,
		Local:    true,
	})
	if err != nil {
		log.Fatal(err)
	}

	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "mail.example.com", Phase: checks.Preinstall}}}
	host := checks.Host{Files: fstest.MapFS{"proc/sys/vm/swappiness": {Data: []byte("60\n")}}}

	everything, err := runner.Select(suite, nil)
	if err != nil {
		log.Fatal(err)
	}
	observed := runner.ObserveNode(context.Background(), suite, everything, scope, host, runner.Options{}, time.Now())

	// Observations of more nodes could be merged here, for example from files.
	merged, err := runner.Merge([]runner.Node{observed})
	if err != nil {
		log.Fatal(err)
	}

	for _, finding := range runner.Judge(suite, merged).Findings {
		fmt.Printf("%s %s: %s\n", finding.Status, finding.Check.ID, finding.Message)
	}
	// Output: warn kernel.swappiness: vm.swappiness is 60; the limit is 10
}
