// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package platform

import (
	"net/netip"
)

// Deprecated: Use [SourcePolicy].
var Policy = SourcePolicy

// Deprecated: Use [SourceManualScenarioHA].
var ScenarioHA = SourceManualScenarioHA

// Deprecated: Use [SourceManualRequirements2025].
var Requirements25 = SourceManualRequirements2025

// Deprecated: Use [SourceManualRequirements].
var Requirements = SourceManualRequirements

// Deprecated: Use [SourceManualPreliminaries].
var Preliminaries = SourceManualPreliminaries

// Deprecated: Use [SourceManualHAInstallation].
var HAInstallation = SourceManualHAInstallation

// Deprecated: Use [SourceManualHAConfiguration].
var HAConfiguration = SourceManualHAConfiguration

// Deprecated: Use [SourceManualHAStatus].
var HAStatus = SourceManualHAStatus

// Deprecated: Use [SourceManualHAObjectStorage].
var HAObjectStorage = SourceManualHAObjectStorage

// Deprecated: Use [SourceManualScenarioRedundant].
var Redundant = SourceManualScenarioRedundant

// Deprecated: Use [SourceManualRedundantInstallation].
var RedundantInstall = SourceManualRedundantInstallation

// Deprecated: Use [SourceManualRedundantStatus].
var RedundantStatus = SourceManualRedundantStatus

// Deprecated: Use [SourceManualIPv6].
var IPv6Page = SourceManualIPv6

// Deprecated: Use [SourceManualScenarioFullRedundant].
var FullRedundant = SourceManualScenarioFullRedundant

// Deprecated: Use [SourceManualVideoAddress].
var VideoNote = SourceManualVideoAddress

// Deprecated: Use [SourceManualAnsibleSetup].
var AnsibleSetup = SourceManualAnsibleSetup

// Deprecated: Use [SourceManualAnsibleUpgrade].
var AnsibleUpgrade = SourceManualAnsibleUpgrade

// Deprecated: Use [SourceManualSingleServer].
var SingleServer = SourceManualSingleServer

// Deprecated: Use [SourceManualMultiServer].
var MultiServer = SourceManualMultiServer

// Deprecated: Use [SourceManualDirectoryReplica].
var DirectoryReplica = SourceManualDirectoryReplica

// Deprecated: Use [SourceManualLicense].
var License = SourceManualLicense

// Deprecated: Use [SourceManualActiveReplica].
var ActiveReplica = SourceManualActiveReplica

// Deprecated: Use [SourceManualCoreModule].
var CoreModule = SourceManualCoreModule

// Deprecated: Use [SourceManualStorages].
var Storages = SourceManualStorages

// Deprecated: Use [SourceManualS3Benchmark].
var S3Benchmark = SourceManualS3Benchmark

// Deprecated: Use [SourceManualMonitoring].
var MonitoringPage = SourceManualMonitoring

// Deprecated: Use [SourceManualTroubleshooting].
var Troubleshooting = SourceManualTroubleshooting

// Deprecated: Use [SourceManualPendingSetups].
var PendingSetups = SourceManualPendingSetups

// Deprecated: Use [SourceManualBackup].
var BackupPages = SourceManualBackup

// Deprecated: Use [SourceManualCertificates].
var Certificates = SourceManualCertificates

// Deprecated: Use [SourceReleaseNotes].
var Changelog = SourceReleaseNotes

// Deprecated: Use [SourceManualHAPromotion].
var HAPromotion = SourceManualHAPromotion

// Deprecated: Use [SourceManualReplicaActivation].
var HAActivation = SourceManualReplicaActivation

// Deprecated: Use [SourceManualUserMailReplica].
var UserMailReplica = SourceManualUserMailReplica

// Deprecated: Use [SourceManualUpgrade].
var Upgrade = SourceManualUpgrade

// Deprecated: Use [SourceManualOSUpgrade].
var UpgradeSystem = SourceManualOSUpgrade

// Deprecated: Use [SourceInstallPlaybook].
var Installer = SourceInstallPlaybook

// Deprecated: Use [SourceInstallPlaybookDevel].
var InstallerDevel = SourceInstallPlaybookDevel

// Deprecated: Use [SourceUpgradePlaybook].
var UpgradePlaybook = SourceUpgradePlaybook

// Deprecated: Use [SourceInstallPlaybookGates].
var InstallerGates = SourceInstallPlaybookGates

// Deprecated: Use [SourceUpgradePlaybookGates].
var UpgradeGates = SourceUpgradePlaybookGates

// Deprecated: Use [SourceHAPlaybook].
var Cluster = SourceHAPlaybook

// Deprecated: Use [SourceHAPlaybookZooKeeper].
var ClusterZooKeeper = SourceHAPlaybookZooKeeper

// Deprecated: Use [SourceServiceDiscoverRepo].
var ServiceDiscover = SourceServiceDiscoverRepo

// Deprecated: Use [SourceCoreRepo].
var CarbonioCore = SourceCoreRepo

// Deprecated: Use [SourceBootstrapScript].
var Bootstrap = SourceBootstrapScript

// Deprecated: Use [SourceProxyRepo].
var ProxySource = SourceProxyRepo

// Deprecated: Use [SourceVideoServerRepo].
var VideoSource = SourceVideoServerRepo

// Deprecated: Use [SourceCoreUtilsRepo].
var CoreUtils = SourceCoreUtilsRepo

// Deprecated: Use [SourceMailboxRepo].
var Mailbox = SourceMailboxRepo

// Deprecated: Use [SourceHabeatRepo].
var Habeat = SourceHabeatRepo

// Deprecated: Use [SourceHAUtilsRepo].
var HAUtils = SourceHAUtilsRepo

// Deprecated: Use [SourceManualSystemdTargets].
var Targets = SourceManualSystemdTargets

// Deprecated: Use [SourceMTARepo].
var MTASource = SourceMTARepo

// Deprecated: Use [SourceFilesRepo].
var FilesSource = SourceFilesRepo

// Deprecated: Use [SourceMessageBrokerRepo].
var BrokerSource = SourceMessageBrokerRepo

// Deprecated: Use [SourceMessageDispatcherRepo].
var DispatcherSource = SourceMessageDispatcherRepo

// Deprecated: Use [SourceChatsRepo].
var ChatsSource = SourceChatsRepo

// Deprecated: Use [SourcePatroniDocs].
var Patroni = SourcePatroniDocs

// Deprecated: Use [SourceConsulDocs].
var Consul = SourceConsulDocs

// Deprecated: Use [SourceKafkaDocs].
var KafkaDocs = SourceKafkaDocs

// Deprecated: Use [SourceZooKeeperDocs].
var ZooKeeperDocs = SourceZooKeeperDocs

// Deprecated: Use [SourceOpenLDAPDocs].
var OpenLDAP = SourceOpenLDAPDocs

// Deprecated: Use [SourceAmazonS3Docs].
var AmazonS3 = SourceAmazonS3Docs

// Deprecated: Use [SourceCloudInitDocs].
var CloudInit = SourceCloudInitDocs

// Deprecated: Use [SourceProxmoxContainerRepo].
var Proxmox = SourceProxmoxContainerRepo

// Deprecated: Use [SourceUbuntuAutoinstallDocs].
var Subiquity = SourceUbuntuAutoinstallDocs

// Deprecated: Use [SourceUbuntuNeedrestartNotice].
var Needrestart = SourceUbuntuNeedrestartNotice

// Deprecated: Use [SourceUbuntuUpdatesDocs].
var UbuntuUpdates = SourceUbuntuUpdatesDocs

// Deprecated: Use [SourceDNFAutomaticDocs].
var DNFAutomatic = SourceDNFAutomaticDocs

// Deprecated: Use [SourceAnsibleAptDocs].
var AptModule = SourceAnsibleAptDocs

// Deprecated: Use [SourceExt4Docs].
var Ext4 = SourceExt4Docs

// Deprecated: Use [SourceManPages].
var ManPages = SourceManPages

// Deprecated: Use [SourceHAProxyDocs].
var HAProxyDocs = SourceHAProxyDocs

// Deprecated: Use [SourceJanusDocs].
var Janus = SourceJanusDocs

// Deprecated: Use [SourceRFC2177].
var RFC2177 = SourceRFC2177

// Deprecated: Use [SourceRFC2181].
var RFC2181 = SourceRFC2181

// Deprecated: Use [SourceRFC4533].
var RFC4533 = SourceRFC4533

// Deprecated: Use [SourceRFC5246].
var RFC5246 = SourceRFC5246

// Deprecated: Use [SourceRFC5905].
var RFC5905 = SourceRFC5905

// Deprecated: Use [SourceRFC6376].
var RFC6376 = SourceRFC6376

// Deprecated: Use [SourceRFC7208].
var RFC7208 = SourceRFC7208

// Deprecated: Use [SourceRFC8446].
var RFC8446 = SourceRFC8446

// Deprecated: Use [SourceRFC7489].
var RFC7489 = SourceRFC7489

// Deprecated: Use [SourceRFC9989].
var RFC9989 = SourceRFC9989

// Deprecated: Use [SourceRFC5782].
var RFC5782 = SourceRFC5782

// Deprecated: Use [SourcePostfixDocs].
var Postfix = SourcePostfixDocs

// Deprecated: Use [SourceMonitoringPluginsDocs].
var Plugins = SourceMonitoringPluginsDocs

// Deprecated: Use [SourceClamAVDocs].
var ClamAV = SourceClamAVDocs

// Deprecated: Use [ComponentDatabase].
const Database = ComponentDatabase

// Deprecated: Use [ComponentDirectory].
const Directory = ComponentDirectory

// Deprecated: Use [ComponentMesh].
const Mesh = ComponentMesh

// Deprecated: Use [ComponentDBConnector].
const DBConnector = ComponentDBConnector

// Deprecated: Use [ComponentMTA].
const MTA = ComponentMTA

// Deprecated: Use [ComponentProxy].
const Proxy = ComponentProxy

// Deprecated: Use [ComponentMailstore].
const Mailstore = ComponentMailstore

// Deprecated: Use [ComponentFiles].
const Files = ComponentFiles

// Deprecated: Use [ComponentDocs].
const Docs = ComponentDocs

// Deprecated: Use [ComponentTasks].
const Tasks = ComponentTasks

// Deprecated: Use [ComponentPreview].
const Preview = ComponentPreview

// Deprecated: Use [ComponentVideo].
const Video = ComponentVideo

// Deprecated: Use [ComponentChats].
const Chats = ComponentChats

// Deprecated: Use [ComponentMonitoring].
const Monitoring = ComponentMonitoring

// Deprecated: Use [ComponentSyslog].
const Syslog = ComponentSyslog

// Deprecated: Use [ComponentKafka].
const Kafka = ComponentKafka

// Deprecated: Use [ComponentZooKeeper].
const ZooKeeper = ComponentZooKeeper

// Deprecated: Use [GateChatsGroup].
const ChatsGroup = GateChatsGroup

// Deprecated: Use [GateOneLocalhost].
const OneLocalhost = GateOneLocalhost

// Deprecated: Use [GateLowerCaseNames].
const LowerCaseNames = GateLowerCaseNames

// Deprecated: Use [GateExactHostname].
const ExactHostname = GateExactHostname

// Deprecated: Use [GateSingleServerGroups].
const SingleServerGroups = GateSingleServerGroups

// Deprecated: Use [GateOneRepository].
const OneRepository = GateOneRepository

// Deprecated: Use [GateValidLicence].
const ValidLicence = GateValidLicence

// Deprecated: Use [Release24_12].
var R24_12 = Release24_12

// Deprecated: Use [Release25_3].
var R25_3 = Release25_3

// Deprecated: Use [Release25_6].
var R25_6 = Release25_6

// Deprecated: Use [Release25_9].
var R25_9 = Release25_9

// Deprecated: Use [Release25_12].
var R25_12 = Release25_12

// Deprecated: Use [Release26_3].
var R26_3 = Release26_3

// Deprecated: Use [Release26_6].
var R26_6 = Release26_6

// Deprecated: Use [Release26_9].
var R26_9 = Release26_9

// Deprecated: Use [ComponentDirectoryReplica].
const Replica = ComponentDirectoryReplica

// Deprecated: Use [ComponentAny].
const Every = ComponentAny

// Deprecated: Use [ReleaseChanges].
type Changes = ReleaseChanges

// Deprecated: Use [UpgradeStep].
type Step = UpgradeStep

// Deprecated: Use [AddedPackage].
type Package = AddedPackage

// Deprecated: Use [ReachabilityRule].
type Rule = ReachabilityRule

// Deprecated: Use [ReachabilityRules].
var Rules = ReachabilityRules

// Deprecated: Use [DefaultSizingProfiles].
var Profiles = DefaultSizingProfiles

// Deprecated: Use [SizingProfileFor].
func ProfileFor(profiles []Profile, n Node, t Topology) Profile {
	return SizingProfileFor(profiles, n, t)
}

// Deprecated: Use [EdgesBetween].
func Between(from, to Node, r Release) []Edge { return EdgesBetween(from, to, r) }

// Deprecated: Use [NearestWord].
func Nearest(word string, known []string) string { return NearestWord(word, known) }

// Deprecated: Use [ParseSchemaVersion].
func VersionOf(schema, ours string) (int, error) { return ParseSchemaVersion(schema, ours) }

// Deprecated: Use [HiddenValue].
const Hidden = HiddenValue

// Deprecated: Use [RedactionMarker].
const Redacted = RedactionMarker

// Deprecated: Use [DuplicateKey].
type Doubled = DuplicateKey

// Deprecated: Use [OpaqueReason].
type Opaque = OpaqueReason

// Deprecated: Use [OpaqueTemplated].
const Templated = OpaqueTemplated

// Deprecated: Use [OpaqueVaulted].
const Vaulted = OpaqueVaulted

// Deprecated: Use [KeyKindGroupName].
const GroupKey = KeyKindGroupName

// Deprecated: Use [KeyKindHostName].
const HostKey = KeyKindHostName

// Deprecated: Use [KeyKindVariableName].
const VarKey = KeyKindVariableName

// Deprecated: Use [ChildGroup].
type Child = ChildGroup

// Deprecated: Use [InventoryHost].
type Host = InventoryHost

// Deprecated: Use [InventoryGroup].
type Group = InventoryGroup

// Deprecated: Use [InventoryVar].
type Var = InventoryVar

// Deprecated: Use [PublicMailExchanger].
const MailProvider = PublicMailExchanger

// Deprecated: Use [SSHArgsOnlyTuneConnection].
func UsualSSH(arguments string) bool { return SSHArgsOnlyTuneConnection(arguments) }

// Deprecated: Use [TopologyWithoutInventory].
func WithoutInventory(self string, installed []Component, hosts []HostsLine) Topology {
	return TopologyWithoutInventory(self, installed, hosts)
}

// Deprecated: Use [AddressesByHostName].
func HostsMap(lines []HostsLine) map[string][]netip.Addr { return AddressesByHostName(lines) }

// Deprecated: Use [RedactMountSource].
func RedactSource(source string) string { return RedactMountSource(source) }

// Deprecated: Use [ParseYAMLDocuments].
func YAMLDocuments(file, content string) ([]YAMLDocument, error) {
	return ParseYAMLDocuments(file, content)
}

// Deprecated: Use [DescribeYAMLError].
func YAMLError(err error) (line int, says string) { return DescribeYAMLError(err) }

// Deprecated: Use [IsYAMLMapping].
func IsMapping(node *YAMLNode) bool { return IsYAMLMapping(node) }

// Deprecated: Use [IsYAMLList].
func IsList(node *YAMLNode) bool { return IsYAMLList(node) }

// Deprecated: Use [IsYAMLScalar].
func IsScalar(node *YAMLNode) bool { return IsYAMLScalar(node) }

// Deprecated: Use [WrapInYAMLList].
func ListOf(node *YAMLNode) *YAMLNode { return WrapInYAMLList(node) }

// Deprecated: Use [IsValidFQDN].
func ValidFQDN(name string) bool { return IsValidFQDN(name) }

// Deprecated: Use [HostsProblemReversed].
const HostsReversed = HostsProblemReversed

// Deprecated: Use [HostsProblemNotAddress].
const HostsNotAddress = HostsProblemNotAddress

// Deprecated: Use [HostsProblemNoName].
const HostsNoName = HostsProblemNoName

// Deprecated: Use [HostsProblemBadName].
const HostsBadName = HostsProblemBadName

// Deprecated: Use [Source.WithDetail].
func (s Source) On(detail string) Source { return s.WithDetail(detail) }

// Deprecated: Use [Node.AddressWithPort].
func (n Node) At(port int) string { return n.AddressWithPort(port) }

// Deprecated: Use [Node.HasGuessedAddress].
func (n Node) Guessed() bool { return n.HasGuessedAddress() }

// Deprecated: Use [Node.ListeningPorts].
func (n Node) Listens(r Release) []Port { return n.ListeningPorts(r) }

// Deprecated: Use [Topology.NodesWith].
func (t Topology) With(any ...Component) []Node { return t.NodesWith(any...) }

// Deprecated: Use [Topology.MailDomain].
func (t Topology) Domain() string { return t.MailDomain() }

// Deprecated: Use [Topology.WebmailHostname].
func (t Topology) Webmail() (name, problem string) { return t.WebmailHostname() }

// Deprecated: Use [Topology.WithMajorityAddresses].
func (t Topology) Agreed(views []Topology) Topology { return t.WithMajorityAddresses(views) }

// Deprecated: Use [Topology.ResolveAddresses].
func (t Topology) Resolve(hosts map[string][]netip.Addr, lookup func(name string) ([]netip.Addr, error)) Topology {
	return t.ResolveAddresses(hosts, lookup)
}

// Deprecated: Use [Topology.EdgesFrom].
func (t Topology) Edges(from Node, r Release) []Edge { return t.EdgesFrom(from, r) }

// Deprecated: Use [Inventory.WithOnlyNeededValues].
func (inv *Inventory) Needed() *Inventory { return inv.WithOnlyNeededValues() }

// Deprecated: Use [Inventory.VarByHost].
func (inv *Inventory) Values(key string) map[string]InventoryVar { return inv.VarByHost(key) }

// Deprecated: Use [Inventory.KnownValuesByHost].
func (inv *Inventory) HostVars(key string) map[string]string { return inv.KnownValuesByHost(key) }

// Deprecated: Use [HostsLine.IsUsedByResolver].
func (l HostsLine) Read() bool { return l.IsUsedByResolver() }

// Deprecated: Use [Release.SupportedSystems].
func (r Release) Systems() (ubuntu, rhel []string) { return r.SupportedSystems() }

// Deprecated: Use [Bucket.Validate].
func (b Bucket) Check() error { return b.Validate() }

// Deprecated: Use [SecretRef.Validate].
func (r SecretRef) Check() error { return r.Validate() }

// Deprecated: Use [CertificateFiles.Validate].
func (f CertificateFiles) Check() error { return f.Validate() }

// Deprecated: Use [Login.Validate].
func (l Login) Check() error { return l.Validate() }

// Deprecated: Use [PublicNames.Validate].
func (n PublicNames) Check() error { return n.Validate() }
