// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package control

// Deprecated: Set [FleetVisits] instead of this key of the settings.
const Visits = "fleet"

// Deprecated: Use [FleetNodesCheck].
var EveryNode = FleetNodesCheck
