// Package connection tells a fault of the network from a fault of a service.
//
// A module sees only its own service, to which a stopped program, a firewall and a cut cable all look alike. Its judge
// therefore records what it has seen with [fault.MarkUnresponsive] or [fault.MarkBroken]. [Explain] then compares the findings of
// all modules, and recognizes what no single module can see:
//
//   - A probing node that reaches nobody cannot judge the other nodes (isolation.go).
//   - A node that is off, hung, closed, just booted, starved, slow or on a bad link is one fault (node_states.go).
//   - Several services that fail between the same two running nodes show one broken connection (pairs.go).
//   - A silent port shows a hung program (hung_programs.go) or a firewall (firewalls.go), or leaves both open.
package connection
