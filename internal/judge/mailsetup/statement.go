package mailsetup

import (
	"cmp"
	"net/netip"

	"carbonio-check/checks"
)

// A Statement holds the values of this package's settings in their canonical form. A value that was not given is empty.
type Statement struct {
	Domain string `json:"domain,omitempty"`
	// IsDomainFromFlag is set if Domain was given with --domain, and not in the configuration.
	IsDomainFromFlag bool   `json:"is_domain_from_flag,omitempty"`
	PublicName       string `json:"public_name,omitempty"`
	PublicAddress    string `json:"public_address,omitempty"`
	Gateway          string `json:"gateway,omitempty"`
	RelayHost        string `json:"relay_host,omitempty"`
}

// Stated returns what the administrator has stated for this run.
func Stated(scope checks.Scope) Statement {
	// The command line stores the value of a flag under the flag's name too.
	_, isDomainFromFlag := scope.Settings["--"+Domain.Flag]

	stated := Statement{
		Domain:           NormalizeName(Domain.Value(scope)),
		IsDomainFromFlag: isDomainFromFlag,
		PublicName:       NormalizeName(PublicName.Value(scope)),
		Gateway:          NormalizeName(Gateway.Value(scope)),
		RelayHost:        hostOfRelay(RelayHost.Value(scope)),
	}
	if address, err := netip.ParseAddr(PublicAddress.Value(scope)); err == nil {
		stated.PublicAddress = address.Unmap().String()
	}
	return stated
}

// Or returns s, with the values that it lacks taken from an earlier statement. It ignores an invalid statement, which
// may come from a damaged file.
func (s Statement) Or(earlier Statement) Statement {
	if earlier.validate() != nil {
		return s
	}

	if s.Domain == "" {
		s.Domain = earlier.Domain
		s.IsDomainFromFlag = earlier.IsDomainFromFlag
	}
	s.PublicName = cmp.Or(s.PublicName, earlier.PublicName)
	s.PublicAddress = cmp.Or(s.PublicAddress, earlier.PublicAddress)
	s.Gateway = cmp.Or(s.Gateway, earlier.Gateway)
	s.RelayHost = cmp.Or(s.RelayHost, earlier.RelayHost)
	return s
}

func (s Statement) validate() error {
	return cmp.Or(
		Domain.Check(s.Domain),
		PublicName.Check(s.PublicName),
		PublicAddress.Check(s.PublicAddress),
		Gateway.Check(s.Gateway),
		RelayHost.Check(s.RelayHost),
	)
}
