package runner

import (
	"carbonio-check/checks"
	"carbonio-check/checks/identity"
	"carbonio-check/internal/diagnosis/fixguard"
)

// identifyNodes returns the identity of each node, and the facts that all modules have observed about the nodes.
func (c *findingCollector) identifyNodes() (map[string]checks.Identity, checks.Facts) {
	facts := checks.Facts{}
	for _, module := range c.suite.Modules() {
		if module.AddFacts != nil {
			c.addFacts(module, facts)
		}
	}

	identities := identity.Resolve(c.run.Scope.Topology, facts)
	fixguard.ForgetAddressesOfUsedMachines(c.run.Scope, facts, identities)
	return identities, facts
}

// addFacts calls the module's AddFacts. A panic is reported as a defect.
func (c *findingCollector) addFacts(module *checks.Module, facts checks.Facts) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			c.addJudgeBugFinding(module, checks.DefectMessage("panic: %v", panicValue))
		}
	}()
	module.AddFacts(c.scopeFor(module), checks.NewObservations(c.observationsBySubject[module.Name]), facts)
}
