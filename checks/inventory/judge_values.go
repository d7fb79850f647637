package inventory

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// documentationPlaceholders are the example values in the Carbonio manual that the administrator must replace.
// The address 1.2.3.4 is not listed, because the manual uses it as a real value.
var documentationPlaceholders = []string{
	"YourWebmailPublicHostname", "webmailPublicHostname", "x.y.z.t", "w.u.v.s", "domain.com",
}

// judgeVariableValues reports variables that are invalid, misspelled or missing.
func (l *linter) judgeVariableValues() {
	l.judgeDuplicateKeys(variableValuesCheck, platform.KeyKindVariableName)

	// A host range such as mbox[1:3] gives one variable to several hosts, but each line is judged only once.
	judged := map[string]bool{}
	judgeOnce := func(variable platform.InventoryVar, inVarsSection bool) {
		target := fmt.Sprintf("%s:%d %s", l.fileOrMainInventory(variable.File), variable.Line, variable.Key)
		if !judged[target] {
			judged[target] = true
			l.judgeVariable(target, variable, inVarsSection)
		}
	}

	for _, group := range l.inventory.Groups {
		for _, variable := range group.Vars {
			isYAML := l.inventory.YAML && variable.File == ""
			judgeOnce(variable, !isYAML)
		}
		for _, host := range group.Hosts {
			for _, variable := range host.Vars {
				judgeOnce(variable, false)
			}
		}
	}
	for _, varsFile := range l.inventory.Beside {
		for _, variable := range varsFile.Vars {
			judgeOnce(variable, false)
		}
	}

	l.judgeValuesFromAnsible()

	if l.isFreshInstall || l.scope.Upgrade.Requires(platform.GateLowerCaseNames) {
		l.requireVariable(platform.ComponentVideo, "public_ip_address", "PUBLIC-ADDRESS",
			"Carbonio's installer needs it to configure the video server",
			platform.SourceInstallPlaybook.WithDetail("configure-videoserver"), valueValidationSource)
	}
	if l.isRedundant() {
		l.requireVariable(platform.ComponentDatabase, "postgres_version", postgresVersion,
			"the Patroni playbook needs it to find PostgreSQL",
			platform.SourceHAPlaybook.WithDetail("configure_postgres"))
	}
}

// judgeValuesFromAnsible judges the values that stand in no readable file, because they come from a vault or from
// --extra-vars. Each is judged once, for the first host that has it.
func (l *linter) judgeValuesFromAnsible() {
	for _, key := range platform.PlaybookVars {
		byHost := l.inventory.VarByHost(key)
		isJudged := map[string]bool{}

		for _, host := range slices.Sorted(maps.Keys(l.inventory.Evaluated)) {
			if variable, isSet := byHost[host]; isSet && variable.Line == 0 && !isJudged[variable.Value] {
				isJudged[variable.Value] = true
				l.judgeVariable(host+" "+key, variable, false)
			}
		}
	}
}

// findValueMaybeInVault looks for a host that lacks the variable, unless an encrypted file sets it. If there is one, it
// returns a skip, and true. An unknown would keep every inventory with a vault from passing.
func (l *linter) findValueMaybeInVault(check *checks.Check, hosts []string, key, target string) (checks.Finding, bool) {
	byHost := l.inventory.VarByHost(key)
	for _, host := range hosts {
		if _, isSet := byHost[host]; isSet {
			continue
		}
		if vault := l.inventory.UnreadVaultFile(host); vault != "" {
			return check.Skip(l, target, "%s has no %s unless the encrypted file %s sets it, which only carbonio-check fleet can read",
				host, key, vault), true
		}
	}
	return checks.Finding{}, false
}

// requireVariable reports each host in the group that lacks the variable. The remedy suggests the value.
func (l *linter) requireVariable(group platform.Component, key, value, reason string, sources ...platform.Source) {
	valueByHost := l.inventory.VarByHost(key)
	for _, host := range l.hostsIn(group) {
		if _, isSet := valueByHost[host]; isSet || l.isLocalhost(host) {
			continue
		}

		finding, mayBeInVault := l.findValueMaybeInVault(variableValuesCheck, []string{host}, key, host+" "+key)
		if !mayBeInVault {
			finding = variableValuesCheck.Fail(l, host+" "+key, "%s has no %s, but %s", host, key, reason).
				WithSources(sources...).
				WithRemedy(l.addVariableRemedy(group, host, key, value))
		}
		l.addFinding(finding)
	}
}

// addVariableRemedy returns the remedy that shows the line with which a host gets a variable.
func (l *linter) addVariableRemedy(group platform.Component, host, key, value string) checks.Remedy {
	if l.inventory.YAML {
		return checks.Fixf("Add this line below %s in the group %s.", host, group).Run("# %s: %s", key, value).AsText()
	}
	return checks.Fixf("Add the variable to the host's line in [%s], like this.", group).Run("# %s %s=%s", host, key, value).AsText()
}

// A varLocation is the file and the line where a variable is defined.
type varLocation struct {
	file string
	line int
}

// resolveValue returns the value of one definition of an inventory variable. If the value is a template, it returns
// what the template evaluates to on a host that uses the definition. It returns false if only Ansible can determine the
// value.
func (l *linter) resolveValue(variable platform.InventoryVar) (string, bool) {
	if variable.Opaque == "" {
		return variable.Value, true
	}

	// The evaluation is cached by variable name, because a large inventory may have a template for every host.
	if l.templateValues[variable.Key] == nil {
		evaluated := map[varLocation]string{}
		byHost := l.inventory.VarByHost(variable.Key)
		for _, host := range slices.Sorted(maps.Keys(byHost)) {
			if effective := byHost[host]; effective.Opaque == "" {
				evaluated[varLocation{effective.File, effective.Line}] = effective.Value
			}
		}
		l.templateValues[variable.Key] = evaluated
	}

	value, ok := l.templateValues[variable.Key][varLocation{variable.File, variable.Line}]
	return value, ok
}

// trailingCommentPattern matches a value that is followed by a comment, and captures the value.
var trailingCommentPattern = lazyregexp.New(`^(.*?)\s+[#;]`)

// judgeVariable judges one definition of a variable.
// In a :vars section of an INI inventory, Ansible treats a trailing comment as part of the value.
func (l *linter) judgeVariable(target string, variable platform.InventoryVar, inVarsSection bool) {
	key := variable.Key
	if l.reportInvisibleCharacter(target, variable) {
		return
	}
	if !slices.Contains(platform.PlaybookVars, key) {
		l.judgeUnusedVariable(target, variable, inVarsSection)
		return
	}

	commentMatch := trailingCommentPattern.FindStringSubmatch(variable.Value)
	value, known := l.resolveValue(variable)
	verdict, problem := l.valueProblem(key, value)

	switch {
	case !known:
		l.addFinding(variableValuesCheck.Unknown(l, target,
			"the value of %s is %s, so only Ansible can evaluate it", key, variable.Opaque))
	case commentMatch != nil && inVarsSection:
		remedy := checks.Fixf("In %s, move the comment after %s to a separate line.",
			l.fileOrMainInventory(variable.File), key)
		l.addFinding(variableValuesCheck.Fail(l, target, "the comment after %s becomes part of its value", key).
			Got("%s", variable.Value).
			Want("%s", commentMatch[1]).
			WithSources(trailingCommentSource).
			WithRemedy(remedy))
	case slices.Contains(documentationPlaceholders, value):
		l.addFinding(variableValuesCheck.Fail(l, target,
			"%s is still set to %s, a placeholder from Carbonio's documentation", key, value).Got("%s", value))
	case problem != "":
		l.addFinding(verdict(l, target, "%s %s", key, problem).Got("%s", value))
	}
}

// reportInvisibleCharacter adds a finding if the variable's value or name has an invisible or look-alike character.
// It returns true if it added a finding.
func (l *linter) reportInvisibleCharacter(target string, variable platform.InventoryVar) bool {
	value, _, _ := strings.Cut(variable.Value, " #")

	part, verdict := "value", variableValuesCheck.Fail
	flaw, found := text.FindEncodingProblemInLine(variable.Line, value)
	if !found {
		part, verdict = "name", variableValuesCheck.Warn
		flaw, found = text.FindEncodingProblemInLine(variable.Line, variable.Key)
	}
	if !found {
		return false
	}

	repair := fix.RepairEncoding{Path: l.fileOrMainInventory(variable.File), Problem: flaw, Key: variable.Key}
	l.addFinding(verdict(l, target, "the %s of %s contains %s", part,
		text.TrimBlanks(text.ReplaceOddCharacters(variable.Key)), flaw.Name()).
		WithRemedy(checks.Fixf("Replace or remove this character in the inventory.").Run("%s", repair.Command())))
	return true
}

// judgeUnusedVariable judges a variable that the Carbonio playbooks do not read.
// Most such variables belong to Ansible or to the administrator, so only likely mistakes are reported.
func (l *linter) judgeUnusedVariable(target string, variable platform.InventoryVar, inVarsSection bool) {
	var intended string
	if !strings.HasPrefix(variable.Key, "ansible_") {
		intended = platform.NearestWord(variable.Key, platform.PlaybookVars)
	}

	switch {
	case inVarsSection && strings.Contains(variable.Value, " #"):
		l.addFinding(variableValuesCheck.Warn(l, target, "the comment after %s becomes part of its value", variable.Key))
	case intended != "":
		l.addFinding(variableValuesCheck.Warn(l, target,
			"Carbonio's installer does not use %s; did you mean %s?", variable.Key, intended).
			WithRemedy(checks.Fixf("Rename the variable to %s.", intended)))
	}
}

var postgresVersion = strconv.Itoa(support.PostgresVersion)

// valueProblem returns the reporting function (Warn or Fail) and the description for an invalid value, or nil and ""
// for a valid one. Roles and broker IDs are not covered here, because they are judged together with the rest of their
// group.
func (l *linter) valueProblem(key, value string) (verdictFunc, string) {
	switch key {
	case "webmailHostname", "default_domain":
		if !platform.IsValidFQDN(value) {
			return variableValuesCheck.Fail, "is not a valid hostname such as webmail.example.com"
		}
		if problem, _ := l.playbookHostNameProblem(value); problem != "" {
			return variableValuesCheck.Fail, problem
		}
		if key == "default_domain" && l.scope.Release.Before(platform.Release26_3) {
			return variableValuesCheck.Warn, "is ignored before Carbonio 26.3, so the LDAP server's domain will be used"
		}

	case "public_ip_address":
		address, err := netip.ParseAddr(value)
		switch {
		case err != nil:
			return variableValuesCheck.Fail, "is not an IP address"
		case address.IsLoopback() || address.IsUnspecified() || address.IsMulticast() || address.IsLinkLocalUnicast():
			return variableValuesCheck.Fail, "is set to an address that clients cannot reach"
		case address.IsPrivate():
			return variableValuesCheck.Warn, "is a private address, so video calls will work only inside the network"
		}

	case "postgres_version":
		major, _ := strconv.Atoi(value)
		if value != postgresVersion && !support.MayUsePostgres(l.nextPlaybookRelease(), major) {
			return variableValuesCheck.Warn, "is not " + postgresVersion + ", the PostgreSQL version that Carbonio installs"
		}
	}
	return nil, ""
}
