package system

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/words/english"
)

const (
	zimbraTarget = "Zimbra"

	// zimbraUnit is the unit that systemd generates from Zimbra's init script.
	zimbraUnit = "zimbra.service"
)

// zimbraPackages are the packages of a Zimbra server. Zimbra's own installer recognises an installation by them
// (Zimbra/zm-build, utilfunc.sh). The directory /opt/zimbra proves nothing, because it may be a leftover or a copy for a
// migration.
var zimbraPackages = []string{"zimbra-core", "zimbra-ldap", "zimbra-mta", "zimbra-proxy", "zimbra-store"}

func isZimbraPackage(name string) bool { return slices.Contains(zimbraPackages, name) }

// useAnotherMachineRemedy never removes or stops Zimbra, which may hold the only copy of the mail.
var useAnotherMachineRemedy = checks.Fixf("Install Carbonio on another machine, and migrate the accounts to it. Leave " +
	"this machine as it is, because Zimbra may still hold the mail.")

// judgeZimbra returns the finding for a node that has Zimbra's packages. It fails even if Zimbra is stopped, unless
// Carbonio is already installed beside it. The failure explains the machine's other problems.
func judgeZimbra(basis checks.Provenance, node checks.Vantage, packageNames []string) checks.Finding {
	finding := conflictingSoftwareCheck.Fail(basis, zimbraTarget,
		"Zimbra is installed on this machine, and Carbonio needs the same ports").
		WithRemedy(useAnotherMachineRemedy)
	finding = fault.HasZimbra.On(node.Node).Mark(finding)
	if isCarbonioInstalled(node) {
		finding = conflictingSoftwareCheck.Warn(basis, zimbraTarget, "Zimbra is installed and may conflict with Carbonio").
			WithRemedy(checks.Fixf("Make sure that Zimbra does not start when this machine boots."))
	}
	return finding.Got("%s", english.Named("the package", packageNames)).Want("only Carbonio")
}
