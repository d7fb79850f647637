package checks

import (
	"strings"

	"carbonio-check/platform"
)

// SetHostname gives a machine the name of its node, if that is a full one. Once Carbonio is
// installed, its services know the machine by the current name: changing that takes a decision.
func SetHostname(v Vantage, current string) Remedy {
	if !platform.ValidFQDN(v.Node) {
		return nil
	}
	set := RunHere("hostnamectl set-hostname " + v.Node)
	if v.Phase != Preinstall && !strings.EqualFold(current, v.Node) {
		return set
	}
	return set.Mends("uname -n; cat /etc/hostname")
}
