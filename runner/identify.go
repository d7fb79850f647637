package runner

import (
	"carbonio-check/checks"
	"carbonio-check/checks/identity"
)

// identifyNodes returns the identity of each node, from the facts that all modules have observed. It keeps those facts
// in c.ownership.
func (c *findingCollector) identifyNodes() map[string]checks.Identity {
	facts := checks.Facts{}
	for _, module := range c.suite.Modules() {
		if module.AddFacts != nil {
			c.addFacts(module, facts)
		}
	}

	identities := identity.Resolve(c.run.Scope.Topology, facts)
	c.ownership = ownership{c.run.Scope, facts}
	c.ownership.forgetAddressesOfUsedMachines(identities)
	return identities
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
