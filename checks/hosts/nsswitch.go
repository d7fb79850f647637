package hosts

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform/text"
)

const nsswitchPath = "/etc/nsswitch.conf"

// An nssLookupOrder lists the services in which the C library looks up host names, as /etc/nsswitch.conf configures them
// (nsswitch.conf(5); glibc, nss/nss_database.c and nss/nss_action_parse.c).
type nssLookupOrder struct {
	Services []nssService `json:"services"`
	// IsDefault is set if the file has no hosts line, so that the C library uses its built-in order.
	IsDefault bool `json:"default,omitempty"`
	// MalformedLine is the number of the first line that the C library cannot parse, or 0 if there is none.
	// Such a line makes every lookup fail, whichever database it configures.
	MalformedLine int `json:"malformed,omitempty"`
	// ResolvedStopped is set if the service "resolve" is listed but systemd-resolved is not running.
	ResolvedStopped bool                 `json:"stopped,omitempty"`
	Flaw            text.EncodingProblem `json:"flaw,omitzero"`
	// LinkTarget is the file that nsswitch.conf leads to, if it is a symbolic link.
	LinkTarget string `json:"link,omitempty"`
}

// An nssService is one source of host names in nsswitch.conf, such as "files" or "dns".
type nssService struct {
	Name string `json:"name"`
	// ReturnsOn lists the statuses, such as "success", after which the lookup skips the remaining services.
	ReturnsOn []string `json:"returns,omitempty"`
}

var (
	// nssStatuses are the ways in which a lookup in one service can end.
	nssStatuses = []string{"success", "notfound", "unavail", "tryagain"}
	nssActions  = []string{"return", "continue", "merge"}
)

// defaultNSSServices is the built-in order of glibc 2.36 and later.
// Older versions use "dns [!UNAVAIL=return] files", but systems of that age always have an nsswitch.conf.
var defaultNSSServices = []nssService{{"files", []string{"success"}}, {"dns", []string{"success"}}}

// nssDatabases are the databases that glibc knows. It ignores a line about any other, even a malformed one.
var nssDatabases = []string{
	"aliases", "ethers", "group", "group_compat", "gshadow", "hosts", "initgroups", "netgroup", "networks", "passwd",
	"passwd_compat", "protocols", "publickey", "rpc", "services", "shadow", "shadow_compat",
}

// maxNSSServices limits the number of services that are recorded from the hosts line.
const maxNSSServices = 32

// whitespaceChars are the characters that isspace(3) accepts.
const whitespaceChars = " \t\v\f\r\n"

func nsswitchTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: nsswitchPath}}, nil
}

func observeNsswitch(_ context.Context, host checks.Host, target checks.Target[checks.NoParams]) (nssLookupOrder, error) {
	content, err := host.ReadFile(target.Name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nssLookupOrder{}, err
	}

	order := parseNsswitch(content)
	order.LinkTarget = fix.ReadLinkTarget(host, target.Name)
	order.Flaw, _ = text.FindMisreading(content, func(content string) any { return parseNsswitch(content) })

	// Test whether systemd is running, as sd_booted(3) does.
	// In an image that is not booted no service runs, so systemd-resolved must not be reported as stopped.
	booted, _ := host.Exists("/run/systemd/system")
	resolvedRuns, err := host.Exists("/run/systemd/resolve/io.systemd.Resolve")
	usesResolved := slices.ContainsFunc(order.Services, func(s nssService) bool { return s.Name == "resolve" })
	order.ResolvedStopped = booted && usesResolved && !resolvedRuns && err == nil
	return order, nil
}

// parseNsswitch returns the order of the last hosts line in content.
// Like glibc, it ignores a final line without a newline, and reads a "#" inside a line as a service name.
func parseNsswitch(content string) nssLookupOrder {
	order := nssLookupOrder{Services: defaultNSSServices, IsDefault: true}

	lines := strings.Split(content, "\n")
	for i, line := range lines[:len(lines)-1] {
		line, _, _ = strings.Cut(line, "\x00")
		line = strings.TrimLeft(line, whitespaceChars)
		end := strings.IndexAny(line, whitespaceChars+":")
		if end <= 0 || !slices.Contains(nssDatabases, line[:end]) {
			continue
		}

		services, ok := parseNSSServices(line[end+1:])
		if !ok {
			return nssLookupOrder{MalformedLine: i + 1}
		}
		if line[:end] == "hosts" {
			order = nssLookupOrder{Services: services[:min(len(services), maxNSSServices)]}
		}
	}
	return order
}

// parseNSSServices returns the services in a list such as "files [NOTFOUND=return] dns".
// It returns false if glibc would reject the list.
func parseNSSServices(list string) ([]nssService, bool) {
	var services []nssService
	for {
		list = strings.TrimLeft(list, whitespaceChars)
		end := strings.IndexAny(list+" ", whitespaceChars+"[")
		if end == 0 {
			// At the end of the list, or at a stray bracket, glibc keeps the services that it has parsed so far.
			return services, true
		}

		service := nssService{Name: truncateText(list[:end]), ReturnsOn: []string{"success"}}
		list = strings.TrimLeft(list[end:], whitespaceChars)
		if bracketed, hasActions := strings.CutPrefix(list, "["); hasActions {
			actions, rest, closed := strings.Cut(bracketed, "]")
			if !closed || !service.applyActions(actions) {
				return nil, false
			}
			list = rest
		}
		services = append(services, service)
	}
}

// applyActions updates s.ReturnsOn from the text in the brackets after a service, such as
// "!UNAVAIL=return NOTFOUND=continue". It reports whether the text is valid.
func (s *nssService) applyActions(actions string) bool {
	actions = strings.Trim(actions, whitespaceChars)
	if actions == "" {
		return false
	}

	for actions != "" {
		named, rest, hasAction := strings.Cut(actions, "=")
		named, negated := strings.CutPrefix(strings.ToLower(strings.TrimRight(named, whitespaceChars)), "!")

		rest = strings.TrimLeft(rest, whitespaceChars)
		end := strings.IndexAny(rest+" ", whitespaceChars)
		action := strings.ToLower(rest[:end])
		if !hasAction || !slices.Contains(nssStatuses, named) || !slices.Contains(nssActions, action) {
			return false
		}
		actions = strings.TrimLeft(rest[end:], whitespaceChars)

		for _, status := range nssStatuses {
			if applies := (status == named) != negated; !applies {
				continue
			}
			s.ReturnsOn = slices.DeleteFunc(s.ReturnsOn, func(other string) bool { return other == status })
			if action == "return" {
				s.ReturnsOn = append(s.ReturnsOn, status)
			}
		}
	}
	return true
}
