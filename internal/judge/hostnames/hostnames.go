// Package hostnames decides whether a machine needs another name before Carbonio is installed on it, and which.
//
// Carbonio's installer takes the server's name and the first mail domain from the hostname, and both are hard to change
// later. The modules system and hosts share this decision, so that no fix asks for a name that another fix removes.
package hostnames

import (
	"cmp"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// A Machine holds what one machine reports about itself.
type Machine struct {
	// Node is the name under which the machine was checked. Without an inventory, it comes from "hostname -f".
	Node string
	// Hostname is the kernel's hostname, and StaticHostname the name in /etc/hostname.
	Hostname, StaticHostname string
	Addresses                []netip.Addr
}

// A WrongName describes a name under which Carbonio must not be installed.
type WrongName struct {
	// Name is the wrong name.
	Name   string
	Defect Defect
	// Replacement is the name that the machine should get, or "" if only the administrator knows it.
	Replacement string
	// IsOnlyResolved is set if the kernel's hostname is fine, and the resolver turns it into the wrong name.
	IsOnlyResolved bool
}

// FindWrongName returns what is wrong with the name of a machine on which Carbonio is not installed yet. It accepts any
// name that an inventory states, because the administrator has chosen that name.
func FindWrongName(scope checks.Scope, machine Machine) (WrongName, bool) {
	isNamedByMachine := scope.Topology.Assumed != "" && machine.Hostname != ""
	if node := scope.Vantage(machine.Node); !isNamedByMachine || node.Phase != checks.Preinstall || node.IsNamed {
		return WrongName{}, false
	}

	rules := newNameRules(scope, machine.Addresses)
	wrong := WrongName{Name: machine.Node, Defect: rules.findDefect(machine.Node)}
	if wrong.Defect == noDefect {
		return WrongName{}, false
	}

	switch defect := rules.findDefect(machine.Hostname); {
	case defect == noDefect:
		wrong.IsOnlyResolved = true
		wrong.Replacement = strings.ToLower(machine.Hostname)
		return wrong, true
	case defect != Unqualified, wrong.Defect == Unqualified:
		// Otherwise the resolver adds a domain to the hostname, and that domain is what is wrong.
		wrong.Name = machine.Hostname
		wrong.Defect = defect
	}

	wrong.Replacement = rules.chooseReplacement(machine, wrong)
	return wrong, true
}

func newNameRules(scope checks.Scope, addresses []netip.Addr) nameRules {
	stated := mailsetup.Stated(scope)
	publicAddress, _ := netip.ParseAddr(stated.PublicAddress)
	return nameRules{
		mailDomain:    stated.Domain,
		publicName:    stated.PublicName,
		publicAddress: publicAddress,
		addresses:     addresses,
	}
}

// mailServerLabelPattern matches a short name that somebody has chosen for a mail server.
var mailServerLabelPattern = lazyregexp.New(`^(mail|mx|smtp|carbonio)[a-z0-9]*$`)

// chooseReplacement returns the best name that the settings or the machine suggest, or "".
func (r nameRules) chooseReplacement(machine Machine, wrong WrongName) string {
	domain := r.mailDomain
	label := "mail"
	if wrong.Defect == BareDomain {
		domain = cmp.Or(domain, mailsetup.NormalizeName(wrong.Name))
	} else if short := mailsetup.NormalizeName(platform.ShortHostname(machine.Hostname)); mailServerLabelPattern.MatchString(short) {
		label = short
	}

	for _, candidate := range []string{r.publicName, mailsetup.NormalizeName(machine.StaticHostname), label + "." + domain} {
		if r.findDefect(candidate) == noDefect {
			return candidate
		}
	}
	return ""
}

// Placeholder stands for the new name if only the administrator knows it.
const Placeholder = "mail.YOUR-DOMAIN"

// Remedy returns the fix. keepName holds the steps that make a new name outlast a reboot, and may be nil.
//
// The fix has no task for the playbook, because the administrator must agree to the name.
func (w WrongName) Remedy(keepName checks.Remedy) checks.Remedy {
	if w.IsOnlyResolved {
		return checks.Fixf("In /etc/hosts, make %s the first name on a line with this machine's address, and remove that "+
			"name from all other lines. Then check again.", w.Replacement)
	}

	// With the placeholder, the command is a comment. hostnamectl would accept it as a name if it were pasted unchanged.
	rename := checks.Fixf("Rename this machine, with your mail domain in place of YOUR-DOMAIN:\n" +
		"hostnamectl set-hostname " + Placeholder)
	if w.Replacement != "" {
		rename = checks.Fixf("Give this machine a name in your mail domain, such as the following one.").
			Do(fix.SetHostname{Name: w.Replacement})
	}

	return rename.Then(keepName, checks.Fixf("Then check again, because /etc/hosts and DNS depend on the new name."), w.howToKeepName())
}

// howToKeepName returns the advice for an administrator who has chosen the name on purpose, or nil if it cannot work.
func (w WrongName) howToKeepName() checks.Remedy {
	switch w.Defect {
	case InternalDomain, ProviderDomain:
		return checks.Fixf("To keep the present name instead, give your mail domain with --domain.")
	case ContainsAddress, BareDomain:
		return checks.Fixf("To keep the present name instead, set public_name to it in the configuration (-c).")
	case noDefect, Unqualified, Invalid, PlaceholderName:
	}
	return nil
}
