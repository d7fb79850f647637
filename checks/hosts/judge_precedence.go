package hosts

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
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
			"line %s of %s is malformed, so all lookups fail",
			strconv.Itoa(order.MalformedLine), nsswitchPath).
			WithRemedy(checks.Fixf("Correct the text in square brackets on the malformed line of %s. The brackets must "+
				"contain a status, an equals sign "+
				"and an action; see nsswitch.conf(5).",
				nsswitchPath))
	}

	serious := true
	var problem string
	switch {
	case !hostsFileWins(hypotheticalHostname{}):
		problem = "makes the system ignore " + hostsPath
	case !queriesDNS:
		problem = "does not let the system query DNS for names that are not in " + hostsPath
	case !hostsFileBeatsDNS:
		problem = "makes the system query DNS before it reads " + hostsPath
	case !hostsFileWins(hypotheticalHostname{inDNS: true, isLocalNode: true}):
		serious = false
		problem = "lets the myhostname module resolve the node's hostname before " + hostsPath + " is read"
	default:
		return lookupOrderCheck.Pass(result, nsswitchPath, "the system reads %s first, and then queries DNS", hostsPath).
			Got("%s", order.describe())
	}

	return chooseFailOrWarn(lookupOrderCheck, serious)(result, nsswitchPath, "%s %s", nsswitchPath, problem).
		Got("%s", order.describe()).
		Want("hosts: files dns").
		WithRemedy(order.filesFirstRemedy(isDotLocal))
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

var nssServiceNamePattern = lazyregexp.New(`^\w+$`)

// filesFirstRemedy returns a remedy that puts "files" first on the hosts line and makes sure that "dns" follows.
// isDotLocal is set if the platform's domain ends in .local.
func (o nssLookupOrder) filesFirstRemedy(isDotLocal bool) checks.Remedy {
	var observed []nssService
	hasComment := false
	isUnderstood := true
	for _, service := range o.Services {
		service.Name, _, hasComment = strings.Cut(service.Name, "#")
		if nssServiceNamePattern.MatchString(service.Name) {
			observed = append(observed, service)
		} else if service.Name != "" {
			isUnderstood = false
		}
		if hasComment {
			break
		}
	}

	services, lostActions := o.withFilesFirst(observed, isDotLocal)
	wanted := strings.Join(xslices.Map(services, nssService.format), " ")

	var note shell.Command
	if len(lostActions) > 0 {
		note = shell.Sentencef(" This removes the action in brackets after %s, which would stop the lookup before it reaches DNS.", lostActions)
	}
	remedy := checks.Fixf("Change the lookup order on the hosts line in %s to \"%s\".%s%s", nsswitchPath, wanted, note,
		shell.PerOS(shell.Command{}, shell.Sentencef(" If authselect manages the file, also change the authselect profile.")))

	if !isUnderstood {
		return remedy.Then(checks.Fixf("The current hosts line contains a word that is not a valid service name. If " +
			"that word is a typo, add the correct service name to the new line."))
	}
	return remedy.Automate(nameChange{setLookupOrder(observed, wanted, hasComment), nsswitchPath})
}

// withFilesFirst returns the services with "files" first, and with "dns" before "myhostname". The others keep their
// order. It also returns the names of the services that lose their actions, because these keep a lookup from DNS.
func (o nssLookupOrder) withFilesFirst(observed []nssService, isDotLocal bool) (services []nssService, lostActions []string) {
	plain := func(name string) nssService { return nssService{Name: name, ReturnsOn: []string{"success"}} }
	hasDNS := false
	var last []nssService

	services = []nssService{plain("files")}
	for _, service := range observed {
		status := o.lookupStatus(service, hypotheticalHostname{inDNS: true, isDotLocal: isDotLocal})
		endsLookup := status != "success" && slices.Contains(service.ReturnsOn, status)
		if endsLookup && (service.Name == "files" || !hasDNS && service.Name != "myhostname") {
			lostActions = append(lostActions, service.Name)
			service = plain(service.Name)
		}

		switch {
		case service.Name == "files":
		case service.Name == "myhostname" && !hasDNS:
			last = append(last, service)
		default:
			services = append(services, service)
			hasDNS = hasDNS || service.Name == "dns"
		}
	}

	if !hasDNS {
		services = append(services, plain("dns"))
	}
	return append(services, last...), lostActions
}

// format returns the service with its actions, in the syntax of nsswitch.conf.
func (s nssService) format() string {
	continuesOn := xslices.Filter(nssStatuses, func(status string) bool { return !slices.Contains(s.ReturnsOn, status) })
	if len(continuesOn) == 1 && continuesOn[0] != "success" {
		return s.Name + " [!" + strings.ToUpper(continuesOn[0]) + "=return]"
	}

	var actions []string
	for _, status := range nssStatuses {
		switch returns := slices.Contains(s.ReturnsOn, status); {
		case returns && status != "success":
			actions = append(actions, strings.ToUpper(status)+"=return")
		case !returns && status == "success":
			actions = append(actions, "SUCCESS=continue")
		}
	}

	if len(actions) == 0 {
		return s.Name
	}
	return s.Name + " [" + strings.Join(actions, " ") + "]"
}

// setLookupOrder returns the action that replaces the observed services on the hosts line with the wanted text.
func setLookupOrder(services []nssService, wanted string, hasComment bool) substitution {
	const separator = `([ \t]|\[.*?\])+` // Actions in brackets may stand between the services.

	observed := xslices.Map(services, func(service nssService) string { return service.Name })
	action := substitution{
		task:        "Look up names in /etc/hosts first",
		path:        nsswitchPath,
		pattern:     `^\s*hosts(:|\s)[^#]*`,
		replacement: "hosts: " + wanted,
		oldLine:     "hosts: " + strings.Join(xslices.Map(services, nssService.format), " "),
		newLine:     "hosts: " + wanted,
		preconditions: []checks.Precondition{{
			Path: nsswitchPath,
			Pattern: `^[ \t]*hosts[: \t]+(` + strings.Join(observed, separator) + "|" + regexp.QuoteMeta(wanted) +
				`)[ \t\r]*(\[.*?\][ \t\r]*)?(#|$)`,
			Expected: "the hosts line lists " + strings.Join(observed, " ") + ", or already " + wanted,
		}},
	}
	if hasComment {
		action.replacement += " "
	}
	return action
}
