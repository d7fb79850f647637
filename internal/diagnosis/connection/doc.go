// Package connection tells a fault of the network from a fault of a service.
//
// A module sees only its own service, to which a stopped program, a firewall and a cut cable all look alike. Its judge
// therefore records what it has seen with [fault.MarkUnresponsive] or [fault.MarkBroken]. [Explain] then compares the findings of
// all modules, and recognizes four faults that no single module can see:
//
//   - A probing node that reaches nobody cannot judge the other nodes (isolation.go).
//   - Several services that fail between the same two running nodes show one broken connection (pairs.go).
//   - Several silent services on one node show that the node is down, even if it was not pinged (silent_nodes.go).
//   - Several slow services on one running node show that it or its link is overloaded (slow_node.go).
package connection
