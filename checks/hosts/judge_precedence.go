package hosts

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/platform/text"
)

// A hypotheticalHostname is a hypothetical host name for simulating a lookup.
// It records which sources, such as /etc/hosts and DNS, can resolve the name.
type hypotheticalHostname struct {
	inHostsFile bool
	inDNS       bool
	// isLocalNode is set for the node's own name, which the service myhostname resolves.
	isLocalNode bool
	// isDotLocal is set for a name under .local, which the mDNS services claim.
	isDotLocal bool
}

// lookupStatus returns the result, such as "success" or "notfound", of looking up the name in one service of
// nsswitch.conf. An unrecognized service is assumed not to be installed, so its result is "unavail".
func (o nssLookupOrder) lookupStatus(service nssService, name hypotheticalHostname) string {
	var found bool
	switch {
	case service.Name == "files":
		found = name.inHostsFile
	case service.Name == "dns":
		found = name.inDNS
	case service.Name == "resolve" && !o.ResolvedStopped:
		found = name.inHostsFile || name.inDNS // systemd-resolved reads /etc/hosts itself.
	case service.Name == "myhostname":
		found = name.isLocalNode
	case service.Name == "mymachines", strings.HasPrefix(service.Name, "mdns") && name.isDotLocal:
		found = false
	default:
		return "unavail"
	}

	if found {
		return "success"
	}
	return "notfound"
}

// resolvingService returns the service whose answer a lookup of name returns, or "" if the lookup fails.
func (o nssLookupOrder) resolvingService(name hypotheticalHostname) string {
	resolvedBy := ""
	for _, service := range o.Services {
		status := o.lookupStatus(service, name)
		resolvedBy = ""
		if status == "success" {
			resolvedBy = service.Name
		}
		if slices.Contains(service.ReturnsOn, status) {
			break
		}
	}
	return resolvedBy
}

// judgeLookupOrder judges whether the system reads /etc/hosts first and queries DNS for all other names.
func judgeLookupOrder(result checks.LocalResult[nssLookupOrder], domain string) checks.Finding {
	order, ok := result.Data()
	if !ok {
		return lookupOrderCheck.UnknownFromProbe(result, nsswitchPath)
	}

	isDotLocal := strings.HasSuffix("."+strings.ToLower(domain), ".local")
	hostsFileWins := func(name hypotheticalHostname) bool {
		name.inHostsFile = true
		name.isDotLocal = isDotLocal
		service := order.resolvingService(name)
		return service == "files" || service == "resolve"
	}
	queriesDNS := order.resolvingService(hypotheticalHostname{inDNS: true, isDotLocal: isDotLocal}) != ""
	hostsFileBeatsDNS := hostsFileWins(hypotheticalHostname{inDNS: true})

	if order.Flaw != (text.EncodingProblem{}) {
		report := chooseFailOrWarn(lookupOrderCheck, !hostsFileBeatsDNS || !queriesDNS)
		return report(result, nsswitchPath, "%s", order.Flaw.DescribeMisreading(nsswitchPath, "the system")).
			WithRemedy(repairEncodingRemedy(nsswitchPath, order.Flaw))
	}
	if order.MalformedLine > 0 {
		return lookupOrderCheck.Fail(result, nsswitchPath,
			"line %s of %s is malformed: because of it the system looks up nothing at all",
			strconv.Itoa(order.MalformedLine), nsswitchPath).
			WithRemedy(checks.Fixf("Correct the brackets on that line of %s. They hold STATUS=ACTION, as in [NOTFOUND=return].",
				nsswitchPath))
	}

	serious := true
	var problem string
	switch {
	case !hostsFileWins(hypotheticalHostname{}):
		problem = "the system does not find names in " + hostsPath
	case !queriesDNS:
		problem = "the system does not ask DNS for names that are not in " + hostsPath
	case !hostsFileBeatsDNS:
		problem = "the system asks DNS before it reads " + hostsPath
	case !hostsFileWins(hypotheticalHostname{inDNS: true, isLocalNode: true}):
		serious = false
		problem = "myhostname answers for the node's own name before " + hostsPath + " is read"
	default:
		return lookupOrderCheck.Pass(result, nsswitchPath, "the system reads %s first, and then asks DNS", hostsPath).
			Got("%s", order.describe())
	}

	return chooseFailOrWarn(lookupOrderCheck, serious)(result, nsswitchPath, "%s", problem).
		Got("%s", order.describe()).
		Want("hosts: files dns").
		WithRemedy(order.filesFirstRemedy())
}

// describe returns the hosts line of nsswitch.conf for display in a finding.
// Actions such as [NOTFOUND=return] are normalized.
func (o nssLookupOrder) describe() string {
	if o.IsDefault {
		return "no hosts: line"
	}

	var fields []string
	for _, service := range o.Services {
		fields = append(fields, service.Name)
		if !slices.Equal(service.ReturnsOn, []string{"success"}) {
			fields = append(fields, "["+strings.Join(service.ReturnsOn, ", ")+": return]")
		}
	}
	return truncateText("hosts: " + strings.Join(fields, " "))
}

var nssServiceNamePattern = regexp.MustCompile(`^\w+$`)

// filesFirstRemedy returns a remedy that puts "files" first on the hosts line and makes sure that "dns" follows.
// The other services keep their order, except that myhostname is dropped if it comes before dns.
func (o nssLookupOrder) filesFirstRemedy() checks.Remedy {
	var observed []string
	hasComment := false
	isUnderstood := true
	for _, service := range o.Services {
		name, _, startsComment := strings.Cut(service.Name, "#")
		if nssServiceNamePattern.MatchString(name) {
			observed = append(observed, name)
		} else if name != "" {
			isUnderstood = false
		}
		if hasComment = startsComment; hasComment {
			break
		}
	}

	wanted := []string{"files"}
	for _, name := range observed {
		if name != "files" && (name != "myhostname" || slices.Contains(wanted, "dns")) {
			wanted = append(wanted, name)
		}
	}
	if !slices.Contains(wanted, "dns") {
		wanted = append(wanted, "dns")
	}

	line := "hosts: " + strings.Join(wanted, " ")
	remedy := checks.Fixf("Change the line for hosts in %s to `%s`.%s", nsswitchPath, line,
		shell.PerOS(shell.Command{}, shell.Sentencef(" If authselect manages the file, change its profile too.")))

	action := setLookupOrder(observed, wanted, hasComment)
	if !isUnderstood {
		// The command drops a word that may have been meant as a service, so a person must review it.
		return remedy.Do(action)
	}
	return remedy.Automate(nameChange{AutomatableAction: action})
}

// setLookupOrder returns the action that replaces the observed services on the hosts line with the wanted ones.
func setLookupOrder(observed, wanted []string, hasComment bool) substitution {
	const separator = `([ \t]|\[.*?\])+` // Actions in brackets may stand between the services.

	action := substitution{
		task:        "Look up names in /etc/hosts first",
		path:        nsswitchPath,
		pattern:     `^\s*hosts(:|\s)[^#]*`,
		replacement: "hosts: " + strings.Join(wanted, " "),
		preconditions: []checks.Precondition{{
			Path: nsswitchPath,
			Pattern: `^[ \t]*hosts[: \t]+(` + strings.Join(observed, separator) + "|" + strings.Join(wanted, " ") +
				`)[ \t\r]*(\[.*?\][ \t\r]*)?(#|$)`,
			Expected: "its services for hosts are " + strings.Join(observed, " ") + ", or already " + strings.Join(wanted, " "),
		}},
	}
	if hasComment {
		action.replacement += " "
	}
	return action
}
