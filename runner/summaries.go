package runner

import (
	"slices"

	"carbonio-check/checks"
)

// summarize returns the line of facts of each subject that has one. The findings must be in catalogue order.
func (c *findingCollector) summarize(findings []checks.Finding, clusters []checks.Cluster) map[string]string {
	summaries := map[string]string{}
	for len(findings) > 0 {
		module := c.suite.Module(findings[0].Check)
		count := 1
		for count < len(findings) && c.suite.Module(findings[count].Check) == module {
			count++
		}

		if module.Summarize != nil {
			summaries[module.Name] = c.runSummarize(module, slices.Clip(findings[:count]), clusters)
		}
		findings = findings[count:]
	}
	return summaries
}

// runSummarize calls the module's Summarize function. A panic costs only the line, which decides no verdict.
func (c *findingCollector) runSummarize(module *checks.Module, findings []checks.Finding, clusters []checks.Cluster) (line string) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			line = checks.DefectMessage("panic: %v", panicValue)
		}
	}()
	return module.Summarize(c.scopeFor(module), findings, clusters)
}
