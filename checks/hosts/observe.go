package hosts

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform/text"
)

func hostsFileTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: hostsPath, Node: scope.Self().Node}}, nil
}

// hostsFileData is the recorded content of /etc/hosts. It is identical on most nodes.
type hostsFileData struct {
	// Text is the content of the file without its comments.
	Text    string `json:"text"`
	Missing bool   `json:"missing,omitempty"`
	// Flaw is an encoding problem of /etc/hosts.
	// It is recorded separately because the recorded text, whose comments are stripped, no longer shows it.
	Flaw text.EncodingProblem `json:"flaw,omitzero"`
	// LinkTarget is the file that /etc/hosts leads to, if it is a symbolic link.
	LinkTarget string `json:"link,omitempty"`
}

func observeHostsFile(
	_ context.Context, host checks.Host, target checks.Target[checks.NoParams],
) (hostsFileData, error) {
	content, err := host.ReadFile(target.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return hostsFileData{Missing: true}, nil
	}
	return hostsFileData{
		Text:       stripComments(content),
		Flaw:       findFileEncodingProblem(content),
		LinkTarget: fix.ReadLinkTarget(host, target.Name),
	}, err
}

// stripComments returns a hosts file without its comments, because people note passwords in comments. Line numbers do
// not change. Carbonio's installation playbook searches the file for the word localhost, even in a trailing comment.
// Where removing a comment could change the result of that search, "#" or "# localhost" is left in its place.
func stripComments(content string) string {
	lines := strings.Split(content, "\n")
	for i, line := range lines {
		stripped, comment, hasComment := strings.Cut(line, "#")
		if !hasComment {
			continue
		}

		stripped = strings.TrimRight(stripped, " \t")
		switch {
		case stripped == "":
		case playbookLocalhostPattern.MatchString("#" + comment):
			stripped += " # localhost"
		case !playbookLocalhostPattern.MatchString(line) && playbookLocalhostPattern.MatchString(stripped):
			// Keep a "#" that directly follows a name, because Carbonio's installation playbook does not recognize
			// "localhost#note" as the word localhost.
			stripped += "#"
		}
		lines[i] = stripped
	}
	return strings.Join(lines, "\n")
}

// hostIdentity holds the names and addresses of a node, which its line in /etc/hosts must match.
type hostIdentity struct {
	// Hostname is the kernel's current host name.
	Hostname string `json:"hostname,omitempty"`
	// StaticHostname is the name in /etc/hostname, which the node gets at the next boot.
	StaticHostname string `json:"static,omitempty"`
	// Addresses are the addresses of all interfaces except loopback.
	Addresses []netip.Addr `json:"addresses,omitempty"`
	// Leased are the addresses that are known to come from DHCP.
	Leased []netip.Addr `json:"leased,omitempty"`
}

func observeHostIdentity(ctx context.Context, host checks.Host) (hostIdentity, error) {
	hostname, hostnameErr := host.Machine.Hostname()
	interfaces, err := host.Machine.Interfaces()

	identity := hostIdentity{Hostname: hostname, StaticHostname: readStaticHostname(host), Leased: readLeasedAddresses(ctx, host)}
	for _, iface := range interfaces {
		if iface.Loopback {
			continue
		}
		for _, prefix := range iface.Addresses {
			identity.Addresses = append(identity.Addresses, prefix.Addr().Unmap())
		}
	}
	return identity, cmp.Or(err, hostnameErr)
}

// readStaticHostname returns the host name that systemd sets at boot, or "" if there is none.
// That is the first line of /etc/hostname that is not a comment (hostname(5)).
func readStaticHostname(host checks.Host) string {
	// The error is ignored, because a missing file just means that no host name is set at boot.
	content, _ := host.ReadFile("/etc/hostname")
	for line := range strings.Lines(content) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			return truncateText(line)
		}
	}
	return ""
}
