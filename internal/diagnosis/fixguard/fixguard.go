// Package fixguard withholds the fixes that could do harm. A judge only proposes a fix, because it sees one module's data.
package fixguard

import "carbonio-check/checks"

// Apply turns the changes that are not ours to make, or not safe to make, into advice. It changes the remedies in place.
func Apply(suite checks.Suite, scope checks.Scope, facts checks.Facts, clusters []checks.Cluster, findings []checks.Finding) {
	ownership{scope, facts}.withholdForeignChanges(suite, findings)
	decideAutomation(scope, findings)
	orderRestarts(clusters, findings)
}
