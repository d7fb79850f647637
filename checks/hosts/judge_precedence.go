package hosts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// A simulatedName is a hypothetical host name for simulating a lookup.
// It records which sources, such as /etc/hosts and DNS, can resolve the name.
type simulatedName struct {
	inHostsFile bool
	inDNS       bool
	// isLocalNode is set for the node's own name, which the service myhostname resolves.
	isLocalNode bool
	// isDotLocal is set for a name under .local, which the mDNS services claim.
	isDotLocal bool
}

// lookupStatus returns the result, such as "success" or "notfound", of looking up the name in one service of
// nsswitch.conf. An unrecognized service is assumed not to be installed, so its result is "unavail".
func (o lookupOrder) lookupStatus(service nssService, name simulatedName) string {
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
func (o lookupOrder) resolvingService(name simulatedName) string {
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

// judgePrecedence judges whether the system reads /etc/hosts first and queries DNS for all other names.
func judgePrecedence(result checks.LocalResult[lookupOrder], domain string) checks.Finding {
	order, ok := result.Data()
	if !ok {
		return precedenceCheck.UnknownFromProbe(result, nsswitchPath)
	}

	isDotLocal := strings.HasSuffix("."+strings.ToLower(domain), ".local")
	hostsFileWins := func(name simulatedName) bool {
		name.inHostsFile = true
		name.isDotLocal = isDotLocal
		service := order.resolvingService(name)
		return service == "files" || service == "resolve"
	}
	queriesDNS := order.resolvingService(simulatedName{inDNS: true, isDotLocal: isDotLocal}) != ""
	hostsFileBeatsDNS := hostsFileWins(simulatedName{inDNS: true})

	if order.Flaw != (text.EncodingProblem{}) {
		report := failOrWarn(precedenceCheck, !hostsFileBeatsDNS || !queriesDNS)
		return report(result, nsswitchPath, "%s", order.Flaw.DescribeMisreading(nsswitchPath, "the system")).
			WithRemedy(removeFlawRemedy(nsswitchPath, order.Flaw))
	}
	if order.MalformedLine > 0 {
		return precedenceCheck.Fail(result, nsswitchPath,
			"line %s of %s is malformed: because of it the system looks up nothing at all",
			strconv.Itoa(order.MalformedLine), nsswitchPath).
			WithRemedy(checks.Advise("correct the brackets on that line of " + nsswitchPath +
				": they hold STATUS=ACTION, as in [NOTFOUND=return]"))
	}

	serious := true
	var problem string
	switch {
	case !hostsFileWins(simulatedName{}):
		problem = "the system does not find names in " + hostsPath
	case !queriesDNS:
		problem = "the system does not ask DNS for names that are not in " + hostsPath
	case !hostsFileBeatsDNS:
		problem = "the system asks DNS before it reads " + hostsPath
	case !hostsFileWins(simulatedName{inDNS: true, isLocalNode: true}):
		serious = false
		problem = "myhostname answers for the node's own name before " + hostsPath + " is read"
	default:
		return precedenceCheck.Pass(result, nsswitchPath, "the system reads %s first, and then asks DNS", hostsPath).
			Got("%s", order.describe())
	}

	return failOrWarn(precedenceCheck, serious)(result, nsswitchPath, "%s", problem).
		Got("%s", order.describe()).
		Want("hosts: files dns").
		WithRemedy(order.filesFirstRemedy())
}

// describe returns the hosts line of nsswitch.conf for display in a finding.
// Actions such as [NOTFOUND=return] are normalized.
func (o lookupOrder) describe() string {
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

// filesFirstRemedy returns a remedy that puts "files" first on the hosts line and makes sure that "dns" follows.
// Well-known services keep their order, except that myhostname is dropped if it comes before dns.
func (o lookupOrder) filesFirstRemedy() checks.Remedy {
	wellKnown := []string{"mymachines", "mdns4_minimal", "mdns_minimal", "resolve", "dns", "myhostname"}

	names := []string{"files"}
	dropsUnknownService := false
	for _, service := range o.Services {
		if !slices.Contains(wellKnown, service.Name) {
			dropsUnknownService = dropsUnknownService || service.Name != "files"
		} else if service.Name != "myhostname" || slices.Contains(names, "dns") {
			names = append(names, service.Name)
		}
	}
	if !slices.Contains(names, "dns") {
		names = append(names, "dns")
	}

	remedy := editFileRemedy(nsswitchPath, fmt.Sprintf(
		`sed -i --follow-symlinks -E 's/^\s*hosts(:|\s).*/hosts: %s/' %s   # where authselect manages the file, change its profile too`,
		strings.Join(names, " "), nsswitchPath))
	if dropsUnknownService {
		// The command removes an unrecognized lookup service that may still be needed, so a person must review it.
		return withoutAutomation(remedy)
	}
	return remedy
}
