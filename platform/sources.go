// This file lists the documents that a check, a port or an upgrade step cites. Of a manual, a check cites one page, with
// internal/model/cite. TestSources in package subjects verifies that each document is cited somewhere.

package platform

// A Source is a citation of the document or source code that states a requirement.
type Source struct {
	Title   string
	Address string // Address is the URL of a web page or of a source code directory.
	Detail  string // Detail names the relevant part of the document, or summarises its statement.
}

// WithDetail returns a citation of one part or statement of the source.
func (s Source) WithDetail(detail string) Source {
	s.Detail = detail
	return s
}

// String returns the title, followed by the detail if there is one.
func (s Source) String() string {
	if s.Detail == "" {
		return s.Title
	}
	return s.Title + ": " + s.Detail
}

const (
	manualURL        = "https://docs.zextras.com/carbonio/html/"
	zextrasGitHubURL = "https://github.com/zextras/"
)

// removedManualPage returns the address of a page that the manual no longer has. It points into the manual's source
// repository, at the last commit that had the page.
func removedManualPage(commit, path string) string {
	return zextrasGitHubURL + "tech-doc/blob/" + commit + "/source/carbonio/" + path
}

// SourcePolicy is cited for a rule or a default that no external document states and that carbonio-check chose itself.
var SourcePolicy = Source{
	Title:   "carbonio-check's own rule",
	Address: "docs/checks.md",
}

// These sources are pages of the Carbonio manual and its release notes.
var (
	SourceManualScenarioHA = Source{
		Title:   "Carbonio documentation, Scenario HA (2025)",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/scenario-ha.rst"),
	}
	SourceManualRequirements2025 = Source{
		Title:   "Carbonio documentation, Requirements (May 2025)",
		Address: manualURL + "install/requirements.html",
	}
	SourceManualRequirements = Source{
		Title:   "Carbonio documentation, Requirements (26.6)",
		Address: manualURL + "install/requirements.html",
	}
	SourceManualPreliminaries = Source{
		Title:   "Carbonio documentation, Preliminaries",
		Address: manualURL + "install/preliminary.html",
	}
	SourceManualHAInstallation = Source{
		Title:   "Carbonio documentation, Scenario HA, standard installation",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/standard-installation.rst"),
	}
	SourceManualHAConfiguration = Source{
		Title:   "Carbonio documentation, Scenario HA, configuration",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/ha-configuration.rst"),
	}
	SourceManualHAStatus = Source{
		Title:   "Carbonio documentation, Scenario HA, status checks",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/checks-status.rst"),
	}
	SourceManualHAObjectStorage = Source{
		Title:   "Carbonio documentation, Scenario HA, object storage",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/object-storage.rst"),
	}
	SourceManualScenarioRedundant = Source{
		Title:   "Carbonio documentation, Scenario Redundant with User Mail Replica (2026)",
		Address: removedManualPage("05f85b03f1c4", "install/scenarios/scenario-redundantwithusermailreplica.rst"),
	}
	SourceManualRedundantInstallation = Source{
		Title:   "Carbonio documentation, Scenario Redundant with User Mail Replica, installation",
		Address: removedManualPage("05f85b03f1c4", "install/scenarios/redundantwithusermailreplica/ur-installation.rst"),
	}
	SourceManualRedundantStatus = Source{
		Title:   "Carbonio documentation, Scenario Redundant with User Mail Replica, status checks",
		Address: removedManualPage("05f85b03f1c4", "install/scenarios/redundantwithusermailreplica/checks-status.rst"),
	}
	SourceManualIPv6 = Source{
		Title:   "Carbonio documentation, IPv6 in /etc/hosts (2025)",
		Address: zextrasGitHubURL + "tech-doc/blob/72c1cbf79106a0d964958a53c2b55dd7e05d1241/source/_includes/_installation/ipv6.rst",
	}
	SourceManualScenarioFullRedundant = Source{
		Title:   "Carbonio documentation, Scenario Full Redundant (2025)",
		Address: removedManualPage("a5a4806719a8", "install/scenarios/scenario-fullredundant.rst"),
	}
	SourceManualVideoAddress = Source{
		Title:   "Carbonio documentation, note on the video server's public address",
		Address: zextrasGitHubURL + "tech-doc/blob/58b8ba9364ea/source/_includes/_installation/note-janus.rst",
	}
	SourceManualAnsibleSetup = Source{
		Title:   "Carbonio documentation, Prepare the Ansible environment (26.6)",
		Address: manualURL + "install/ansible.html",
	}
	SourceManualAnsibleUpgrade = Source{
		Title:   "Carbonio documentation, Upgrade with Ansible (25.3)",
		Address: manualURL + "upgrade/ansible.html",
	}
	SourceManualSingleServer = Source{
		Title:   "Carbonio documentation, Scenario Single Server (2024)",
		Address: removedManualPage("05f85b03f1c4", "install/scenarios/scenario-single.rst"),
	}
	SourceManualMultiServer = Source{
		Title:   "Carbonio documentation, Multi-server installation (2023)",
		Address: removedManualPage("32cacdf1fe99", "install/multi-server-installation.rst"),
	}
	SourceManualDirectoryReplica = Source{
		Title:   "Carbonio documentation, Directory replica",
		Address: removedManualPage("04431543c231", "install/roles/role-ds-replica.rst"),
	}
	SourceManualLicense = Source{
		Title:   "Carbonio documentation, Activate the license",
		Address: manualURL + "install/post-install/license.html",
	}
	SourceManualActiveReplica = Source{
		Title:   "Carbonio documentation, Active Replica (2025)",
		Address: removedManualPage("4a807f63b8d2", "admincli/activereplica.rst"),
	}
	SourceManualCoreModule = Source{
		Title:   "Carbonio documentation, Core module",
		Address: manualURL + "admincli/carboniocore.html",
	}
	SourceManualStorages = Source{
		Title:   "Carbonio documentation, Storages",
		Address: manualURL + "admincli/storages.html",
	}
	SourceManualS3Benchmark = Source{
		Title:   "Carbonio documentation, S3 benchmark",
		Address: manualURL + "admincli/administration/s3bench.html",
	}
	SourceManualMonitoring = Source{
		Title:   "Carbonio documentation, Ports and paths useful for monitoring",
		Address: manualURL + "monitor/ext_mon.html",
	}
	SourceManualTroubleshooting = Source{
		Title:   "Carbonio documentation, Troubleshooting (2025)",
		Address: removedManualPage("ad9f4967d871", "troubleshooting/toc.rst"),
	}
	SourceManualPendingSetups = Source{
		Title:   "Carbonio documentation, Advanced administration: pending-setups",
		Address: manualURL + "admincli/advancedadmin.html",
	}
	SourceManualBackup = Source{
		Title:   "Carbonio documentation, Carbonio Backup",
		Address: manualURL + "admincli/carboniobackup.html",
	}
	SourceManualCertbotRenewal = Source{
		Title:   "Carbonio documentation, Renewal of a Let's Encrypt certificate",
		Address: zextrasGitHubURL + "tech-doc/blob/58b8ba9364ea/source/_includes/_adminpanel/le-renew.rst",
	}
	SourceManualCertificates = Source{
		Title:   "Carbonio documentation, Deploy a commercial SSL certificate",
		Address: manualURL + "admincli/security/sslcert.html",
	}
	SourceReleaseNotes = Source{
		Title:   "Carbonio release notes",
		Address: manualURL + "upgrade/changelogs.html",
	}
	SourceManualHAPromotion = Source{
		Title:   "Carbonio documentation, Scenario HA, account promotion",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/account-promotion.rst"),
	}
	SourceManualReplicaActivation = Source{
		Title:   "Carbonio documentation, Scenario HA, automatic replica activation",
		Address: removedManualPage("4e2d95bd3908", "install/scenarios/ha/activate-replica.rst"),
	}
	SourceManualUserMailReplica = Source{
		Title:   "Carbonio documentation, User Mail Replica",
		Address: removedManualPage("a312c6892b01", "admincli/usermailreplica.rst"),
	}
	SourceManualUpgrade = Source{
		Title:   "Carbonio documentation, Upgrade (26.6)",
		Address: manualURL + "upgrade/toc.html",
	}
	SourceManualOSUpgrade = Source{
		Title:   "Carbonio documentation, Operating System Upgrade (26.6)",
		Address: manualURL + "upgrade/os-upgrade.html",
	}
)

// These sources are Carbonio's playbooks and source code repositories.
var (
	SourceInstallPlaybook = Source{
		Title:   "Carbonio's Ansible installer (26.3.1)",
		Address: zextrasGitHubURL + "carbonio-install-ansible",
	}
	SourceInstallPlaybookDevel = Source{
		Title:   "Carbonio's Ansible installer (26.6, devel)",
		Address: zextrasGitHubURL + "carbonio-install-ansible/tree/devel",
	}
	SourceUpgradePlaybook = Source{
		Title:   "Carbonio's Ansible upgrade playbook (26.3.2)",
		Address: zextrasGitHubURL + "carbonio-upgrade-ansible",
	}
	SourceInstallPlaybookGates = Source{
		Title:   "Carbonio's Ansible installer (26.9 and later), role confirm_installation",
		Address: zextrasGitHubURL + "carbonio-install-ansible",
	}
	SourceUpgradePlaybookGates = Source{
		Title:   "Carbonio's Ansible upgrade playbook (26.9), role confirm_upgrade",
		Address: zextrasGitHubURL + "carbonio-upgrade-ansible",
	}
	SourceHAPlaybook = Source{
		Title:   "Carbonio's Ansible HA playbook",
		Address: zextrasGitHubURL + "sps-carbonio-ha-ansible-setup",
	}
	SourceHAPlaybookZooKeeper = Source{
		Title:   "Carbonio's Ansible HA playbook, with ZooKeeper",
		Address: zextrasGitHubURL + "sps-carbonio-ha-ansible-setup/tree/72dac676",
	}
	SourceServiceDiscoverRepo = Source{
		Title:   "service-discover, source code of Carbonio Mesh",
		Address: zextrasGitHubURL + "service-discover",
	}
	SourceCoreRepo = Source{
		Title:   "carbonio-core, package sources",
		Address: zextrasGitHubURL + "carbonio-core",
	}
	SourceBootstrapScript = Source{
		Title:   "carbonio-bootstrap",
		Address: zextrasGitHubURL + "carbonio-core/blob/devel/src/libexec/setup.pl",
	}
	SourceProxyRepo = Source{
		Title:   "carbonio-proxy, nginx configuration",
		Address: zextrasGitHubURL + "carbonio-proxy",
	}
	SourceVideoServerRepo = Source{
		Title:   "carbonio-videoserver-ce, package sources",
		Address: zextrasGitHubURL + "carbonio-videoserver-ce",
	}
	SourceCoreUtilsRepo = Source{
		Title:   "carbonio-core-utils, Carbonio's command-line tools",
		Address: zextrasGitHubURL + "carbonio-core-utils",
	}
	SourceMailboxRepo = Source{
		Title:   "carbonio-mailbox, mailstore source code",
		Address: zextrasGitHubURL + "carbonio-mailbox",
	}
	SourceHabeatRepo = Source{
		Title:   "habeat, the tool that promotes mailstore replicas",
		Address: zextrasGitHubURL + "sps-habeat",
	}
	SourceHAUtilsRepo = Source{
		Title:   "Carbonio's replica tools activateReplica and purgedb",
		Address: zextrasGitHubURL + "sps-ha-utils",
	}
	SourceManualSystemdTargets = Source{
		Title:   "Carbonio documentation, Systemd targets",
		Address: zextrasGitHubURL + "tech-doc/blob/5a6cabbabf670d65a0ce133d4e12be241772f70f/source/_includes/_architecture/_systemd/targets.rst",
	}
	SourceMTARepo = Source{
		Title:   "carbonio-mta",
		Address: zextrasGitHubURL + "carbonio-mta",
	}
	SourceFilesRepo = Source{
		Title:   "carbonio-files",
		Address: zextrasGitHubURL + "carbonio-files-ce",
	}
	SourceMessageBrokerRepo = Source{
		Title:   "carbonio-message-broker",
		Address: zextrasGitHubURL + "carbonio-message-broker",
	}
	SourceMessageDispatcherRepo = Source{
		Title:   "carbonio-message-dispatcher",
		Address: zextrasGitHubURL + "carbonio-message-dispatcher-ce",
	}
	SourceChatsRepo = Source{
		Title:   "carbonio-ws-collaboration",
		Address: zextrasGitHubURL + "carbonio-ws-collaboration-ce",
	}
)

// These sources are standards and the documentation of third-party software.
var (
	SourcePatroniDocs = Source{
		Title:   "Patroni documentation",
		Address: "https://patroni.readthedocs.io/en/latest/rest_api.html",
	}
	SourceConsulDocs = Source{
		Title:   "Consul documentation",
		Address: "https://developer.hashicorp.com/consul/api-docs",
	}
	SourceKafkaDocs = Source{
		Title:   "Kafka documentation, operations",
		Address: "https://kafka.apache.org/documentation/#operations",
	}
	SourceZooKeeperDocs = Source{
		Title:   "ZooKeeper Administrator's Guide",
		Address: "https://zookeeper.apache.org/doc/r3.8.4/zookeeperAdmin.html",
	}
	SourceOpenLDAPDocs = Source{
		Title:   "OpenLDAP Administrator's Guide",
		Address: "https://www.openldap.org/doc/admin26/",
	}
	SourceAmazonS3Docs = Source{
		Title:   "Amazon S3 API reference",
		Address: "https://docs.aws.amazon.com/AmazonS3/latest/API/",
	}
	SourceCloudInitDocs = Source{
		Title:   "cloud-init documentation, modules",
		Address: "https://cloudinit.readthedocs.io/en/latest/reference/modules.html",
	}
	SourceProxmoxContainerRepo = Source{
		Title:   "pve-container, Proxmox container setup",
		Address: "https://github.com/proxmox/pve-container",
	}
	SourceUbuntuAutoinstallDocs = Source{
		Title:   "Ubuntu Server installer, autoinstall reference",
		Address: "https://canonical-subiquity.readthedocs-hosted.com/en/latest/reference/autoinstall-reference.html",
	}
	SourceUbuntuNeedrestartNotice = Source{
		Title:   "Ubuntu, needrestart changes in 24.04: service restarts",
		Address: "https://discourse.ubuntu.com/t/needrestart-changes-in-ubuntu-24-04-service-restarts/44671",
	}
	SourceUbuntuUpdatesDocs = Source{
		Title:   "Ubuntu Server documentation, automatic updates",
		Address: "https://documentation.ubuntu.com/server/how-to/software/automatic-updates/",
	}
	SourceDNFAutomaticDocs = Source{
		Title:   "DNF documentation, dnf-automatic",
		Address: "https://dnf.readthedocs.io/en/latest/automatic.html",
	}
	SourceAnsibleAptDocs = Source{
		Title:   "Ansible documentation, apt module",
		Address: "https://docs.ansible.com/ansible/latest/collections/ansible/builtin/apt_module.html",
	}
	SourceExt4Docs = Source{
		Title:   "Linux kernel documentation, ext4",
		Address: "https://docs.kernel.org/admin-guide/ext4.html",
	}
	SourceManPages = Source{
		Title:   "Linux man pages",
		Address: "https://man7.org/linux/man-pages/",
	}
	SourceHAProxyDocs = Source{
		Title:   "HAProxy configuration manual",
		Address: "https://docs.haproxy.org/2.6/configuration.html",
	}
	SourceJanusDocs = Source{
		Title:   "Janus documentation, deployment",
		Address: "https://janus.conf.meetecho.com/docs/deploy.html",
	}
	SourceRFC2177 = Source{
		Title:   "RFC 2177, IMAP4 IDLE command",
		Address: "https://www.rfc-editor.org/rfc/rfc2177",
	}
	SourceRFC2181 = Source{
		Title:   "RFC 2181, Clarifications to the DNS",
		Address: "https://www.rfc-editor.org/rfc/rfc2181",
	}
	SourceRFC4533 = Source{
		Title:   "RFC 4533, LDAP content synchronization",
		Address: "https://www.rfc-editor.org/rfc/rfc4533",
	}
	SourceRFC5246 = Source{
		Title:   "RFC 5246, TLS 1.2",
		Address: "https://www.rfc-editor.org/rfc/rfc5246",
	}
	SourceRFC5905 = Source{
		Title:   "RFC 5905, NTP version 4",
		Address: "https://www.rfc-editor.org/rfc/rfc5905",
	}
	SourceRFC6376 = Source{
		Title:   "RFC 6376, DKIM",
		Address: "https://www.rfc-editor.org/rfc/rfc6376",
	}
	SourceRFC7208 = Source{
		Title:   "RFC 7208, SPF",
		Address: "https://www.rfc-editor.org/rfc/rfc7208",
	}
	SourceRFC8446 = Source{
		Title:   "RFC 8446, TLS 1.3",
		Address: "https://www.rfc-editor.org/rfc/rfc8446",
	}
	SourceRFC7489 = Source{
		Title:   "RFC 7489, DMARC",
		Address: "https://www.rfc-editor.org/rfc/rfc7489",
	}
	SourceRFC9989 = Source{
		Title:   "RFC 9989, DMARC (2026)",
		Address: "https://www.rfc-editor.org/rfc/rfc9989",
	}
	SourceRFC5782 = Source{
		Title:   "RFC 5782, DNS blacklists and whitelists",
		Address: "https://www.rfc-editor.org/rfc/rfc5782",
	}
	SourcePostfixDocs = Source{
		Title:   "Postfix documentation",
		Address: "https://www.postfix.org/documentation.html",
	}
	SourceMonitoringPluginsDocs = Source{
		Title:   "Monitoring Plugins, development guidelines",
		Address: "https://www.monitoring-plugins.org/doc/guidelines.html",
	}
	SourceClamAVDocs = Source{
		Title:   "ClamAV documentation",
		Address: "https://docs.clamav.net/",
	}
)
