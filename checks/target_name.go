package checks

import "strings"

// A TargetName is the target of a finding, split into its parts. Reports and waivers store a target as one string,
// in one of three forms:
//
//	svc1.example.com                     Node
//	carbonio-files on svc1.example.com   Service and Node
//	svc1.example.com:7071/tcp            Node and Port
//
// Any other target, such as a path, is returned whole in Node. It then matches no node of the platform.
type TargetName struct {
	// Service is a service such as "carbonio-files", or another thing on the node, such as "firewall" or a file.
	Service string
	Node    string
	Port    string // the port with its protocol, such as "7071/tcp"
}

// serviceSeparator stands between the service and the node in a target.
const serviceSeparator = " on "

// ParseTargetName splits the target of a finding.
// No other function parses the forms "NODE", "SERVICE on NODE" and "NODE:PORT".
func ParseTargetName(target string) TargetName {
	if i := strings.LastIndex(target, serviceSeparator); i > 0 {
		return TargetName{Service: target[:i], Node: target[i+len(serviceSeparator):]}
	}
	if node, port, _ := strings.Cut(target, ":"); port != "" {
		return TargetName{Node: node, Port: port}
	}
	return TargetName{Node: target}
}

// String returns the target as reports store it. It is the inverse of [ParseTargetName].
func (t TargetName) String() string {
	switch {
	case t.Service != "":
		return t.Service + serviceSeparator + t.Node
	case t.Port != "":
		return t.Node + ":" + t.Port
	}
	return t.Node
}
