package connection

import "carbonio-check/checks"

// The references in this file are aliases ([checks.Finding.WithAliases]). Each names a kind of failure, whichever check
// finds it.

// BlockedPortRef returns a reference to the failure that packets do not reach a TCP port of the node. Unlike
// [checks.PortRef], it does not match a port on which nothing listens.
func BlockedPortRef(node string, port int) checks.FindingRef {
	return newRef(checks.NetworkPortID, checks.PortRef(node, port, "tcp").Target()+" blocked")
}

func newRef(checkID, target string) checks.FindingRef {
	return (&checks.Check{ID: checkID}).Ref(target)
}
