package checks

import (
	"strings"

	"carbonio-check/platform"
)

// SetHostnameRemedy gives a machine the name of its node, if that is a full one. Once Carbonio is
// installed, its services know the machine by the current name: changing that takes a decision.
func SetHostnameRemedy(v Vantage, current string) Remedy {
	if !platform.ValidFQDN(v.Node) {
		return nil
	}
	set := RunHere("hostnamectl set-hostname " + v.Node)
	if v.Phase != Preinstall && !strings.EqualFold(current, v.Node) {
		return set
	}
	return set.Automatable("uname -n; cat /etc/hostname")
}
