package access

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var clientProtocols = []logins.Protocol{logins.IMAP, logins.Submission}

// A protocolInfo describes where and how Carbonio serves a clientProtocol.
type protocolInfo struct {
	component       platform.Component
	unit            string
	certificatePath string
	// plainPort and tlsPort are the default ports.
	plainPort, tlsPort uint16
	// switches are the values of LDAP attributes that take an offer from the plain port on purpose. The sources are
	// ProxyConfGen.java in carbonio-proxy, and master.cf.in in carbonio-mta.
	switches map[offerStep]ldapSwitch
}

type ldapSwitch struct {
	attribute provisioning.Attribute
	value     string
}

var protocols = map[logins.Protocol]protocolInfo{
	logins.IMAP: {
		component:       platform.ComponentProxy,
		unit:            programs.Nginx.Unit,
		certificatePath: nginxCertificatePath,
		plainPort:       143,
		tlsPort:         993,
		switches:        map[offerStep]ldapSwitch{stepTLSOffer: {provisioning.ReverseProxyImapStartTLSMode, "off"}},
	},
	logins.Submission: {
		component:       platform.ComponentMTA,
		unit:            programs.Postfix.Unit,
		certificatePath: "/opt/zextras/conf/smtpd.crt",
		plainPort:       587,
		tlsPort:         465,
		switches: map[offerStep]ldapSwitch{
			stepTLSOffer:   {provisioning.MtaTLSSecurityLevel, "none"},
			stepLoginOffer: {provisioning.MtaSaslAuthEnable, "no"},
		},
	},
}

// An offerStep is something that a mail client needs before it can log in.
type offerStep string

const (
	stepGreeting   offerStep = "greeting"    // the server greets, and accepts EHLO from this node
	stepTLSOffer   offerStep = "tls-offer"   // it offers STARTTLS
	stepTLS        offerStep = "tls"         // it starts TLS, and responds over it
	stepLoginOffer offerStep = "login-offer" // it offers a way to log in
)

type offersParams struct {
	Protocol   logins.Protocol
	ServerName string
	Address    netip.Addr `json:",omitzero"`
}

type offersData struct {
	// Ports is empty if nginx is configured without IMAP.
	Ports []portOffer `json:",omitempty"`
	// SwitchedOffBy names the proxy's settings that explain why Ports is empty. Releases up to 0.7.0 lack it.
	SwitchedOffBy string `json:",omitempty"`
	// IsOffByDefault is set if the default class of service does not let its users log in with IMAP.
	IsOffByDefault bool `json:",omitempty"`
}

func (d offersData) isCertain() bool {
	return !slices.ContainsFunc(d.Ports, func(port portOffer) bool { return port.Contact.HasTimedOut() })
}

// A portOffer says how far a mail client gets on one port.
type portOffer struct {
	Port int
	dial.Outcome
	// FailedStep is empty if the port offers TLS and a login.
	FailedStep offerStep `json:",omitempty"`
	// SwitchedOffBy names the setting that withholds the offer on purpose.
	SwitchedOffBy string `json:",omitempty"`
	// SettingsError is set if such a setting may exist, but could not be read.
	SettingsError *checks.ProbeError `json:",omitempty"`
}

func offersTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[offersParams], error) {
	var targets []checks.Target[offersParams]
	for _, protocol := range clientProtocols {
		node, ok := installedNodeWith(scope, protocols[protocol].component)
		if !ok {
			continue
		}

		targets = append(targets, checks.Target[offersParams]{
			Name: checks.ServiceTarget(string(protocol), node.Name),
			Node: node.Name,
			Ask:  offersParams{Protocol: protocol, ServerName: publicNameOf(scope, node), Address: node.Address},
		})
	}
	return targets, nil
}

// observeOffers does on each port of a protocol what a mail client does before it logs in.
func observeOffers(ctx context.Context, host checks.Host, target checks.Target[offersParams]) (offersData, error) {
	params := target.Ask
	endpoints, err := listClientEndpoints(ctx, host, params)
	if err != nil {
		return offersData{}, err
	}

	var data offersData
	for _, endpoint := range endpoints {
		offer := portOffer{Port: int(endpoint.Address.Port()), FailedStep: stepGreeting}
		offer.Outcome, err = endpoint.Converse(ctx, host.Network, params.ServerName, replyTimeout, func(conn net.Conn) error {
			return offer.walkSteps(newDialogue(params.Protocol, target.Node), conn, params.ServerName)
		})
		if err != nil {
			return data, err
		}

		if offer.State == peer.Open {
			offer.SwitchedOffBy, err = findSwitch(ctx, host, params.Protocol, offer.FailedStep)
			offer.SettingsError = dial.OptionalError(err)
		}
		data.Ports = append(data.Ports, offer)
	}

	if params.Protocol == logins.IMAP {
		// The check access.domains reports that LDAP cannot be read.
		snapshot, err := provisioning.Read(ctx, host)
		data.IsOffByDefault = err == nil && snapshot.DefaultCOS.Has(provisioning.ImapEnabled, "FALSE")
		if err == nil && len(data.Ports) == 0 {
			data.SwitchedOffBy = findIMAPSwitch(snapshot.Server)
		}
	}
	return data, nil
}

// findIMAPSwitch returns the settings that switch off all IMAP ports of a proxy, or "" if there are none.
func findIMAPSwitch(proxy provisioning.Entry) string {
	return cmp.Or(
		joinIfAllOff(proxy, provisioning.ReverseProxyMailEnabled),
		joinIfAllOff(proxy, provisioning.ReverseProxyMailImapEnabled, provisioning.ReverseProxyMailImapsEnabled),
	)
}

// joinIfAllOff returns the names of the attributes if all of them are FALSE, and otherwise "".
func joinIfAllOff(entry provisioning.Entry, attributes ...provisioning.Attribute) string {
	if !xslices.All(attributes, func(name provisioning.Attribute) bool { return entry.Has(name, "FALSE") }) {
		return ""
	}
	return english.List(xslices.Map(attributes, func(name provisioning.Attribute) string { return string(name) }))
}

// listClientEndpoints returns the IMAP ports in nginx's configuration, or else Carbonio's default ports.
func listClientEndpoints(ctx context.Context, host checks.Host, params offersParams) ([]dial.Endpoint, error) {
	own, err := listOwnAddresses(host, params.Address)
	if err != nil {
		return nil, err
	}

	if params.Protocol == logins.IMAP {
		if config, err := readNginxConfig(ctx, host, nginxConfigPath); err == nil {
			return config.findIMAP(own), nil
		}
	}

	info := protocols[params.Protocol]
	return []dial.Endpoint{
		{Address: netip.AddrPortFrom(own.primary, info.plainPort)},
		{Address: netip.AddrPortFrom(own.primary, info.tlsPort), HasTLS: true},
	}, nil
}

// walkSteps runs the dialogue, and leaves in FailedStep the first step that the server did not complete.
func (o *portOffer) walkSteps(dialogue clientDialogue, conn net.Conn, serverName string) error {
	if err := dialogue.readGreeting(conn); err != nil {
		return err
	}
	defer func() { dialogue.quit(conn) }()

	offers, err := dialogue.listOffers(conn)
	if err != nil {
		return err
	}

	if _, hasTLS := conn.(*tls.Conn); !hasTLS {
		o.FailedStep = stepTLSOffer
		if !offers.hasStartTLS {
			return nil
		}

		o.FailedStep = stepTLS
		if err := dialogue.startTLS(conn); err != nil {
			return err
		}
		conn = dial.UnverifiedTLS(conn, serverName)
		if offers, err = dialogue.listOffers(conn); err != nil {
			return err
		}
	}

	o.FailedStep = stepLoginOffer
	if offers.hasLogin {
		o.FailedStep = ""
	}
	return nil
}

// findSwitch returns the setting that withholds the offer of a step on purpose, or "" if there is none.
func findSwitch(ctx context.Context, host checks.Host, protocol logins.Protocol, step offerStep) (string, error) {
	if protocol == logins.Submission && (step == stepTLSOffer || step == stepLoginOffer) {
		// These parameters hide offers from some clients, and this node may be one of them.
		names := []string{"smtpd_discard_ehlo_keyword_address_maps"}
		if step == stepLoginOffer {
			names = append(names, "smtpd_sasl_exceptions_networks")
		}

		parameters, err := carbonio.PostfixParameters(ctx, host, names...)
		if err != nil {
			return "", err
		}
		if i := slices.IndexFunc(names, func(name string) bool { return parameters[name] != "" }); i >= 0 {
			return names[i], nil
		}
	}

	setting, ok := protocols[protocol].switches[step]
	if !ok {
		return "", nil
	}

	snapshot, err := provisioning.Read(ctx, host)
	if err != nil || !snapshot.Server.Has(setting.attribute, setting.value) {
		return "", err
	}
	return string(setting.attribute), nil
}
