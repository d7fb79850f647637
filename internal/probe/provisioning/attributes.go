package provisioning

// This file names every attribute that is read, so that no password hash or private key ever leaves LDAP.
// Which ones are inherited is stated by the flags in attrs.xml of carbonio-directory-server.

// An Attribute is the name of an attribute in Carbonio's schema. Its constant has that name without the prefix.
type Attribute string

// The attributes of a server. The first is its own, and it inherits the others from the global configuration.
const (
	ServiceEnabled Attribute = "zimbraServiceEnabled"

	SMTPHostname Attribute = "zimbraSmtpHostname"
	SMTPPort     Attribute = "zimbraSmtpPort"

	MtaSaslAuthEnable   Attribute = "zimbraMtaSaslAuthEnable"
	MtaTLSSecurityLevel Attribute = "zimbraMtaTlsSecurityLevel"

	ReverseProxyMailMode         Attribute = "zimbraReverseProxyMailMode"
	ReverseProxyMailEnabled      Attribute = "zimbraReverseProxyMailEnabled"
	ReverseProxyMailImapEnabled  Attribute = "zimbraReverseProxyMailImapEnabled"
	ReverseProxyMailImapsEnabled Attribute = "zimbraReverseProxyMailImapsEnabled"
	ReverseProxyMailPop3Enabled  Attribute = "zimbraReverseProxyMailPop3Enabled"
	ReverseProxyMailPop3sEnabled Attribute = "zimbraReverseProxyMailPop3sEnabled"
	ReverseProxyImapStartTLSMode Attribute = "zimbraReverseProxyImapStartTlsMode"

	ImapServerEnabled    Attribute = "zimbraImapServerEnabled"
	ImapSSLServerEnabled Attribute = "zimbraImapSSLServerEnabled"
	Pop3ServerEnabled    Attribute = "zimbraPop3ServerEnabled"
	Pop3SSLServerEnabled Attribute = "zimbraPop3SSLServerEnabled"

	MailProxyPort        Attribute = "zimbraMailProxyPort"
	MailSSLProxyPort     Attribute = "zimbraMailSSLProxyPort"
	AdminPanelProxyPort  Attribute = "carbonioAdminProxyPort"
	ImapProxyBindPort    Attribute = "zimbraImapProxyBindPort"
	ImapSSLProxyBindPort Attribute = "zimbraImapSSLProxyBindPort"
	Pop3ProxyBindPort    Attribute = "zimbraPop3ProxyBindPort"
	Pop3SSLProxyBindPort Attribute = "zimbraPop3SSLProxyBindPort"

	MailPort          Attribute = "zimbraMailPort"
	AdminPort         Attribute = "zimbraAdminPort"
	ExtensionBindPort Attribute = "zimbraExtensionBindPort"
	MtaAuthPort       Attribute = "zimbraMtaAuthPort"
	LmtpBindPort      Attribute = "zimbraLmtpBindPort"
	ImapBindPort      Attribute = "zimbraImapBindPort"
	ImapSSLBindPort   Attribute = "zimbraImapSSLBindPort"
	Pop3BindPort      Attribute = "zimbraPop3BindPort"
	Pop3SSLBindPort   Attribute = "zimbraPop3SSLBindPort"
)

var (
	ownServerAttributes       = []Attribute{ServiceEnabled}
	inheritedServerAttributes = []Attribute{
		SMTPHostname, SMTPPort, MtaSaslAuthEnable, MtaTLSSecurityLevel,
		ReverseProxyMailMode, ReverseProxyMailEnabled, ReverseProxyImapStartTLSMode,
		ReverseProxyMailImapEnabled, ReverseProxyMailImapsEnabled, ReverseProxyMailPop3Enabled, ReverseProxyMailPop3sEnabled,
		ImapServerEnabled, ImapSSLServerEnabled, Pop3ServerEnabled, Pop3SSLServerEnabled,
		MailProxyPort, MailSSLProxyPort, AdminPanelProxyPort,
		ImapProxyBindPort, ImapSSLProxyBindPort, Pop3ProxyBindPort, Pop3SSLProxyBindPort,
		MailPort, AdminPort, ExtensionBindPort, MtaAuthPort, LmtpBindPort,
		ImapBindPort, ImapSSLBindPort, Pop3BindPort, Pop3SSLBindPort,
	}
)

// The attributes of a domain. It inherits the last ones from the global configuration. It may also have an
// [SMTPHostname] and an [SMTPPort], which it does not inherit.
const (
	DomainName      Attribute = "zimbraDomainName"
	DomainType      Attribute = "zimbraDomainType"
	VirtualHostname Attribute = "zimbraVirtualHostname"
	MailStatus      Attribute = "zimbraMailStatus"
	AuthMech        Attribute = "zimbraAuthMech"
	AuthLdapURL     Attribute = "zimbraAuthLdapURL"
	DKIMDomain      Attribute = "DKIMDomain"
	DKIMSelector    Attribute = "DKIMSelector"
	DKIMPublicKey   Attribute = "DKIMPublicKey"

	AuthFallbackToLocal   Attribute = "zimbraAuthFallbackToLocal"
	DomainStatus          Attribute = "zimbraDomainStatus"
	PublicServiceHostname Attribute = "zimbraPublicServiceHostname"
	PublicServicePort     Attribute = "zimbraPublicServicePort"
	PublicServiceProtocol Attribute = "zimbraPublicServiceProtocol"
)

var (
	ownDomainAttributes = []Attribute{
		DomainName, DomainType, MailStatus, AuthMech, AuthLdapURL, DKIMDomain, DKIMSelector, DKIMPublicKey, SMTPHostname, SMTPPort,
		VirtualHostname,
	}
	inheritedDomainAttributes = []Attribute{AuthFallbackToLocal, DomainStatus, PublicServiceHostname, PublicServicePort, PublicServiceProtocol}
)

// The attributes that only the global configuration has.
const (
	DefaultDomainName       Attribute = "zimbraDefaultDomainName"
	amavisQuarantineAccount Attribute = "zimbraAmavisQuarantineAccount"
)

var ownGlobalAttributes = []Attribute{DefaultDomainName, amavisQuarantineAccount}

// ImapEnabled is an attribute of a class of service.
const ImapEnabled Attribute = "zimbraImapEnabled"

var cosAttributes = []Attribute{ImapEnabled}

// The attributes of a system account.
const (
	mailDeliveryAddress Attribute = "zimbraMailDeliveryAddress"
	mailHost            Attribute = "zimbraMailHost"
)
