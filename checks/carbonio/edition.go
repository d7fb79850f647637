package carbonio

import "carbonio-check/checks"

const (
	// commandPath is the wrapper script "carbonio", which both editions have.
	commandPath = "/opt/zextras/bin/carbonio"
	// advancedEditionCLIPath is the program behind every subcommand of "carbonio" except "prov". The wrapper script
	// tells the editions apart by this file (source: carbonio.sh in carbonio-core-utils).
	advancedEditionCLIPath = "/usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar"
)

// InstalledEdition returns the edition of this node's carbonio command. It reads only files, so it starts no JVM.
//
// Only a mailstore is certain to have the packages of Advanced, so EditionCommunity on another node does not show the
// platform's edition. The edition is unknown if the node has no carbonio command, or if the files cannot be examined.
func InstalledEdition(host checks.Host) checks.Edition {
	if host.Files == nil {
		return checks.EditionUnknown
	}

	hasAdvanced, err := host.Exists(advancedEditionCLIPath)
	if err != nil {
		return checks.EditionUnknown
	}
	if hasAdvanced {
		return checks.EditionAdvanced
	}

	if hasCommand, _ := host.Exists(commandPath); hasCommand {
		return checks.EditionCommunity
	}
	return checks.EditionUnknown
}
