package hosts

// This file predicts the /etc/hosts that cloud-init leaves at the next boot, and judges it. READY must outlast that boot.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var (
	// These match the template's variables, in the syntax of Jinja and in the older one with a dollar sign.
	fqdnVariablePattern     = lazyregexp.New(`\{\{ *fqdn *\}\}|\$\{?fqdn\}?`)
	hostnameVariablePattern = lazyregexp.New(`\{\{ *hostname *\}\}|\$\{?hostname\}?`)
	// computedLinePattern matches a statement, or a line whose address is a variable.
	computedLinePattern = lazyregexp.New(`(?m)\{%|^[ \t]*(\{\{|\$)`)
)

// bootDamage describes the needed lines that will fail after the next boot.
type bootDamage struct {
	fails bool
	// newFailure is the ID of the first check that will fail and does not yet, or "".
	newFailure string
	// isGuess is set if only the lines of guessed nodes will fail.
	isGuess bool
}

// predictDamage returns what cloud-init is known to break on a node that is not installed yet. lost names the nodes whose
// lines the template lacks.
func (r bootRewriteConfig) predictDamage(file nodeHostsFile, lost []string) bootDamage {
	text, isKnown := r.predictFile(file)
	if !isKnown || file.scope.Vantage(file.Vantage).Phase != checks.Preinstall {
		return bootDamage{}
	}

	rebooted := file
	rebooted.Missing = false
	rebooted.hostsIndex = newHostsIndex(text, file.nodeNameIndex)

	judges := []func(nodeHostsFile) checks.Finding{nodeHostsFile.judgeOwnHostname}
	if r.Mode == rewriteModeTemplate {
		judges = append(judges, nodeHostsFile.judgeLocalhost)
		for _, name := range lost {
			node := file.scope.Node(name)
			judges = append(judges, func(f nodeHostsFile) checks.Finding {
				return f.softenForNeighbour(name, f.judgeNode(node, f.addressesOf(node)))
			})
		}
	}

	var damage bootDamage
	for _, judge := range judges {
		after := judge(rebooted)
		if after.Status != checks.Fail {
			continue
		}

		if damage.newFailure == "" && judge(file).Status != checks.Fail {
			damage.newFailure = after.Check.ID
		}
		damage.isGuess = after.Marks.Guess() != nil && (damage.isGuess || !damage.fails)
		damage.fails = true
	}
	return damage
}

// predictFile returns the text of /etc/hosts after the next boot, and whether that is known.
func (r bootRewriteConfig) predictFile(file nodeHostsFile) (string, bool) {
	if r.MayBeInactive || slices.ContainsFunc(r.Stages, cloudInitStage.runsHostsModuleOnce) {
		return "", false
	}

	_, needsNewName := file.findWrongName()
	usesOwnName := !needsNewName && !file.hasOtherNameOnLoopback()
	shortName := platform.ShortHostname(file.Vantage)
	if r.Mode == rewriteModeLoopbackLine {
		return file.Text + "\n127.0.1.1 " + file.Vantage + " " + shortName + "\n", usesOwnName
	}

	// The template's comments leave text that is no entry. A line for a name that the node will not have does no harm.
	var lines []string
	for _, line := range platform.ParseHosts(r.TemplateText) {
		text := hostnameVariablePattern.ReplaceAllString(line.Raw, shortName)
		text = fqdnVariablePattern.ReplaceAllString(text, file.Vantage)
		if line.Address.IsValid() && (usesOwnName || text == line.Raw || !isLoopbackLine(line)) {
			lines = append(lines, text)
		}
	}
	return strings.Join(lines, "\n"), r.TemplatePath != "" && !computedLinePattern.MatchString(r.TemplateText)
}

// runsHostsModuleOnce reports whether the list gives update_etc_hosts a frequency such as "once-per-instance".
func (s cloudInitStage) runsHostsModuleOnce() bool {
	return slices.ContainsFunc(s.Modules, func(module string) bool {
		return hostsModulePattern.MatchString(module) && strings.Contains(module, ", once")
	})
}

// hasOtherNameOnLoopback reports whether the file gives a loopback address to a machine of another name. That is the trace
// of a cloud-init that still uses the provider's name.
func (f nodeHostsFile) hasOtherNameOnLoopback() bool {
	return slices.ContainsFunc(platform.ParseHosts(f.Text), func(line platform.HostsLine) bool {
		if !isLoopbackLine(line) || len(line.Names) == 0 {
			return false
		}
		name := strings.ToLower(platform.ShortHostname(line.Names[0]))
		return !strings.Contains(name, "localhost") && !strings.EqualFold(name, platform.ShortHostname(f.Vantage))
	})
}
