package apply

// This file is the one table from a setting or a password to the programs that keep a copy of it.
//
// The readers are those of the sections of configd.cf in carbonio-core-utils that name the value, unless a row has another
// source. Which attributes are global is in attrs.xml of carbonio-mailbox.

import (
	"slices"

	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Setting is a value that running programs do not read again by themselves.
type Setting struct {
	// name is the attribute in LDAP, or the key in localconfig.xml. It is empty if the value comes from a template, or from
	// several attributes.
	name string
	// isGlobal is set if no server can have a value of its own.
	isGlobal bool
	readers  readers
	// isInTables is set if Postfix has the value in its LDAP tables, which zmmtainit writes, and configd does not.
	isInTables bool

	// parameter is Postfix's name for the value in force, and show prints it if there is none. A secret has neither.
	parameter string
	show      shell.Command
}

type readers = []*programs.Program

// These settings of the MTA have another reader than Postfix.
var (
	MyNetworks = Setting{
		name:      "zimbraMtaMyNetworks",
		readers:   readers{programs.Amavis, programs.OpenDKIM, programs.Postfix},
		parameter: "mynetworks",
	}
	MaxMessageSize = Setting{
		name:      "zimbraMtaMaxMessageSize",
		isGlobal:  true,
		readers:   readers{programs.ClamAV, programs.Postfix},
		parameter: "message_size_limit",
	}
	BlockedExtension = Setting{
		name:     "zimbraMtaBlockedExtension",
		isGlobal: true,
		readers:  readers{programs.Amavis, programs.Postfix},
		show:     shell.Commandf("grep -F 'qr{.' /opt/zextras/conf/amavisd.conf"),
	}
	SpamKillPercent = Setting{
		name:     "zimbraSpamKillPercent",
		isGlobal: true,
		readers:  readers{programs.Amavis},
		show:     shell.Commandf("grep sa_kill_level_deflt /opt/zextras/conf/amavisd.conf"),
	}

	// The mailbox reads this one too, and Postfix needs a restart, so the fix that changes it restarts all of Carbonio.
	// The row serves the comparison of MTAs.
	ipMode = Setting{
		name:      "zimbraIPMode",
		readers:   readers{programs.Amavis, programs.OpenDKIM, programs.Postfix},
		parameter: "inet_protocols",
	}

	// configd sets this parameter with the files of amavis.
	ContentFilter = Setting{readers: readers{programs.Amavis, programs.Postfix}, parameter: "content_filter"}
	LoginServers  = Setting{readers: readers{programs.Saslauthd}, show: shell.Commandf("grep zimbra_url /opt/zextras/conf/saslauthd.conf")}
)

// Only Postfix reads these.
var (
	HeloName        = ofPostfix("zimbraMtaSmtpHeloName", "smtp_helo_name")
	LMTPHostLookup  = ofPostfix("zimbraMtaLmtpHostLookup", "lmtp_host_lookup")
	LMTPTLSLevel    = ofPostfix("zimbraMtaLmtpTlsSecurityLevel", "lmtp_tls_security_level")
	SMTPTLSLevel    = ofPostfix("zimbraMtaSmtpTlsSecurityLevel", "smtp_tls_security_level")
	ServerTLSLevel  = ofPostfix("zimbraMtaTlsSecurityLevel", "smtpd_tls_security_level")
	SASLAuth        = ofPostfix("zimbraMtaSaslAuthEnable", "smtpd_sasl_auth_enable")
	Milters         = ofPostfix("zimbraMtaSmtpdMilters", "smtpd_milters")
	RelayHost       = ofPostfix("zimbraMtaRelayHost", "relayhost")
	RelayPasswords  = ofPostfix("zimbraMtaSmtpSaslPasswordMaps", "") // A static table has the password in its name.
	Restrictions    = ofPostfix("zimbraMtaRestriction", "smtpd_recipient_restrictions")
	ClientRules     = ofPostfix("zimbraMtaSmtpdClientRestrictions", "smtpd_client_restrictions")
	SenderOwners    = ofPostfix("zimbraMtaSmtpdSenderLoginMaps", "smtpd_sender_login_maps")
	PostscreenLists = ofPostfix("zimbraMtaPostscreenDnsblSites", "postscreen_dnsbl_sites")

	PostfixPorts = Setting{readers: readers{programs.Postfix}, show: shell.Commandf("%s -M '*/inet'", carbonio.PostconfPath)}
)

// Only nginx reads these. The directives are those of the templates in carbonio-proxy.
var (
	IMAPStartTLS      = ofNginx("zimbraReverseProxyImapStartTlsMode", "starttls")
	WorkerConnections = ofNginx("zimbraReverseProxyWorkerConnections", "worker_connections")
	StrictServerName  = ofNginx("zimbraReverseProxyStrictServerNameEnabled", "server_name")
	LookupHandlers    = ofNginx("", "zm_lookup_handlers")
	Upstreams         = ofNginx("", "server .*:")
	NginxFiles        = Setting{readers: readers{programs.Nginx}}
)

// LMTPBindPort is read by the mailbox at its start, and is in no file.
var LMTPBindPort = Setting{name: "zimbraLmtpBindPort", readers: readers{programs.Mailbox}, show: shell.Commandf("ss -ltnp | grep java")}

// These are the passwords with which programs log in to LDAP. The further sources are mtainit.sh in carbonio-core-utils, and
// nginx.conf.zmlookup.template in carbonio-proxy. The Java programs read localconfig.xml at their start.
var (
	AdminPassword   = Setting{name: "zimbra_ldap_password", readers: readers{programs.Configd, programs.Mailbox, programs.Milter}}
	PostfixPassword = Setting{name: "ldap_postfix_password", readers: readers{programs.OpenDKIM, programs.Postfix}, isInTables: true}
	AmavisPassword  = Setting{name: "ldap_amavis_password", readers: readers{programs.Amavis}}
	NginxPassword   = Setting{name: "ldap_nginx_password", readers: readers{programs.Nginx}}
)

// table has all of the above.
var table = []Setting{
	MyNetworks, MaxMessageSize, BlockedExtension, SpamKillPercent, ipMode, ContentFilter, LoginServers,
	HeloName, LMTPHostLookup, LMTPTLSLevel, SMTPTLSLevel, ServerTLSLevel, SASLAuth, Milters, RelayHost, RelayPasswords,
	Restrictions, ClientRules, SenderOwners, PostscreenLists, PostfixPorts,
	IMAPStartTLS, WorkerConnections, StrictServerName, LookupHandlers, Upstreams, NginxFiles, LMTPBindPort,
	AdminPassword, PostfixPassword, AmavisPassword, NginxPassword,
}

func ofPostfix(attribute, parameter string) Setting {
	return Setting{name: attribute, readers: readers{programs.Postfix}, parameter: parameter}
}

func ofNginx(attribute, directive string) Setting {
	show := shell.Commandf("grep -rh %s %s", shell.Quote("^[^#]*"+directive), programs.NginxIncludesDir)
	return Setting{name: attribute, readers: readers{programs.Nginx}, show: show}
}

// Named returns the settings that have one of the names.
func Named(names ...string) []Setting {
	return xslices.Filter(table, func(setting Setting) bool { return slices.Contains(names, setting.name) })
}

// PostfixParameters returns the settings behind parameters of main.cf. One that the table lacks has no other reader.
func PostfixParameters(parameters ...string) []Setting {
	return xslices.Map(parameters, func(parameter string) Setting {
		if i := slices.IndexFunc(table, func(setting Setting) bool { return setting.parameter == parameter }); i >= 0 {
			return table[i]
		}
		if platform.IsSecretName(parameter) || !shell.IsPlain(parameter) {
			return ofPostfix("", "")
		}
		return ofPostfix("", parameter)
	})
}
