// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package checks

import (
	"context"
	"iter"
	"strings"
	"time"

	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// Deprecated: Use [Probe].
type Look[Ask, Seen any] = Probe[Ask, Seen]

// Deprecated: Use [AnyProbe].
type AnyLook = AnyProbe

// Deprecated: Use [ProbeResult].
type Sight[Ask, Seen any] = ProbeResult[Ask, Seen]

// Deprecated: Use [Probe.Results].
func (l *Probe[Ask, Seen]) In(r Observations) iter.Seq[ProbeResult[Ask, Seen]] { return l.Results(r) }

// Deprecated: Use [ProbeResult.Data].
func (s ProbeResult[Ask, Seen]) Got() (Seen, bool) { return s.Data() }

// Deprecated: Use [NoParams].
type Nothing = NoParams

// Deprecated: Use [ProbeError].
type Unseen = ProbeError

// Deprecated: Use [Origin.ProbeError].
func (o Origin) Unseen() ProbeError { return o.ProbeError() }

// Deprecated: Use [ErrorCode].
type Code = ErrorCode

// Deprecated: Use [CodeNoAddress].
const NoAddress = CodeNoAddress

// Deprecated: Use [CodeTimeout].
const TimedOut = CodeTimeout

// Deprecated: Use [CodeRunDeadline].
const RunOver = CodeRunDeadline

// Deprecated: Use [CodeInterrupted].
const Interrupted = CodeInterrupted

// Deprecated: Use [CodePermissionDenied].
const Denied = CodePermissionDenied

// Deprecated: Use [CodeOverloaded].
const Starved = CodeOverloaded

// Deprecated: Use [CodeHostUnresponsive].
const HostSilent = CodeHostUnresponsive

// Deprecated: Use [CodeTooLarge].
const TooLarge = CodeTooLarge

// Deprecated: Use [CodeObservationMissing].
const Missing = CodeObservationMissing

// Deprecated: Use [CodePlanningFailed].
const Unplanned = CodePlanningFailed

// Deprecated: Use [CodeDefect].
const Defective = CodeDefect

// Deprecated: Use [CodeNotInEdition].
const Absent = CodeNotInEdition

// Deprecated: Use [CodeOther].
const Failed = CodeOther

// Deprecated: Use [ClassifyError].
func Why(err error) ProbeError { return ClassifyError(err) }

// Deprecated: Use [TruncateErrorDetail].
func Shortened(text string) string { return TruncateErrorDetail(text) }

// Deprecated: Use [IsResourceExhausted].
func Ours(err error) bool { return IsResourceExhausted(err) }

// Deprecated: Use [DefectMessage].
func Defect(format string, args ...any) string { return DefectMessage(format, args...) }

// Deprecated: Use [ErrNotInEdition].
var ErrAbsent = ErrNotInEdition

// Deprecated: Use [AlwaysConclusive].
func Always[Data any](data Data) bool { return AlwaysConclusive(data) }

// Deprecated: Use [RootForCarbonioCommands].
const OwnCommands = RootForCarbonioCommands

// Deprecated: Use [RootForJournal].
const OwnJournal = RootForJournal

// Deprecated: Use [PlannedProbe].
type Planned = PlannedProbe

// Deprecated: Use [CarbonioCommandTimeout].
const CarbonioTime = CarbonioCommandTimeout

// Deprecated: Use [Provenance].
type Proof = Provenance

// Deprecated: Use [Unobserved].
func From(vantage string) Provenance { return Unobserved(vantage) }

// Deprecated: Use [Inferred].
func Concluded(vantage string) Provenance { return Inferred(vantage) }

// Deprecated: Use [Combine].
func Together[B Basis](all ...B) Provenance { return Combine[B](all...) }

// Deprecated: Use [Provenance.IsComplete].
func (p Provenance) Whole() bool { return p.IsComplete() }

// Deprecated: Use [Provenance.AcceptPartial].
func (p Provenance) Part() Provenance { return p.AcceptPartial() }

// Deprecated: Use [Provenance.PlatformWide].
func (p Provenance) Platform() Provenance { return p.PlatformWide() }

// Deprecated: Use [Check.UnknownFromProbe].
func (c *Check) Unseen(b Basis, target string) Finding { return c.UnknownFromProbe(b, target) }

// Deprecated: Use [Check.CouldNotCheck].
func (c *Check) NotSeen(b Basis, target, format string, args ...any) Finding {
	return c.CouldNotCheck(b, target, format, args...)
}

// Deprecated: Use [Check.UnknownAddress].
func (c *Check) WithoutAddress(b Basis, target, node string) Finding {
	return c.UnknownAddress(b, target, node)
}

// Deprecated: Use [Check.Ref].
func (c *Check) On(target string) FindingRef { return c.Ref(target) }

// Deprecated: Use [Finding.Got].
func (f Finding) Saw(format string, args ...any) Finding { return f.Got(format, args...) }

// Deprecated: Use [Finding.Want].
func (f Finding) Wanted(format string, args ...any) Finding { return f.Want(format, args...) }

// Deprecated: Use [Finding.WithEvidence].
func (f Finding) With(name, format string, args ...any) Finding {
	return f.WithEvidence(name, format, args...)
}

// Deprecated: Use [Finding.WithRemedy].
func (f Finding) Fix(remedy Remedy, words ...string) Finding {
	if !shell.IsPlain(words...) {
		return f
	}
	return f.WithRemedy(remedy)
}

// Deprecated: Use [Finding.WithSources].
func (f Finding) Per(sources ...platform.Source) Finding { return f.WithSources(sources...) }

// Deprecated: Use [Finding.CausedBy].
func (f Finding) Needing(needs ...FindingRef) Finding { return f.CausedBy(needs...) }

// Deprecated: Use [Finding.AsOutage].
func (f Finding) Stops() Finding { return f.AsOutage() }

// Deprecated: Use [Finding.WithMeasurement].
func (f Finding) Measured(m *Metric, value float64) Finding { return f.WithMeasurement(m, value) }

// Deprecated: Use [Finding.AsGroup].
func (f Finding) Summing() Finding { return f.AsGroup() }

// Deprecated: Use [Finding.InGroup].
func (f Finding) PartOf(sum Finding) Finding { return f.InGroup(sum) }

// Deprecated: Use [shell.IsPlain].
func Plain(words ...string) bool { return shell.IsPlain(words...) }

// Deprecated: Use [FindingRef].
type Need = FindingRef

// Deprecated: Use [FindingRef.IsAboutNode].
func (n FindingRef) Of(node string) bool { return n.IsAboutNode(node) }

// Deprecated: Use [NetworkPingID].
const PingID = NetworkPingID

// Deprecated: Use [NetworkPortID].
const PortID = NetworkPortID

// Deprecated: Use [HostsNodesID].
const LineID = HostsNodesID

// Deprecated: Use [DNSForwardID].
const NameID = DNSForwardID

// Deprecated: Use [DNSPublicID].
const PublicID = DNSPublicID

// Deprecated: Use [DNSResolversID].
const ServerID = DNSResolversID

// Deprecated: Use [SystemOSID].
const OSID = SystemOSID

// Deprecated: Use [KafkaBrokersID].
const BrokerID = KafkaBrokersID

// Deprecated: Use [ZooKeeperModeID].
const ZooID = ZooKeeperModeID

// Deprecated: Use [MeshAgentID].
const AgentID = MeshAgentID

// Deprecated: Use [MeshLDAPID].
const ListingID = MeshLDAPID

// Deprecated: Use [MeshMembersID].
const MemberID = MeshMembersID

// Deprecated: Use [MeshLeaderID].
const LeaderID = MeshLeaderID

// Deprecated: Use [HostsSelfID].
const SelfID = HostsSelfID

// Deprecated: Use [HostsAgreeID].
const AgreeID = HostsAgreeID

// Deprecated: Use [DirectoryReachableID].
const DirectoryID = DirectoryReachableID

// Deprecated: Use [DirectoryPasswordsID].
const PasswordsID = DirectoryPasswordsID

// Deprecated: Use [NetworkOutboundID].
const OutboundID = NetworkOutboundID

// Deprecated: Use [StorageSpaceID].
const SpaceID = StorageSpaceID

// Deprecated: Use [PostgresAgreementID].
const PatroniID = PostgresAgreementID

// Deprecated: Use [PostgresReplicasID].
const StandbyID = PostgresReplicasID

// Deprecated: Use [ControlNodesID].
const VisitID = ControlNodesID

// Deprecated: Use [HostsDuplicatesID].
const TwiceID = HostsDuplicatesID

// Deprecated: Use [ClockOffsetID].
const OffsetID = ClockOffsetID

// Deprecated: Use [ResilienceToleranceID].
const LossID = ResilienceToleranceID

// Deprecated: Use [S3CarbonioID].
const StoreID = S3CarbonioID

// Deprecated: Use [SystemInstallationID].
const InstallationID = SystemInstallationID

// Deprecated: Use [ServicesUnitsID].
const UnitID = ServicesUnitsID

// Deprecated: Use [ServicesPortsID].
const AnswerID = ServicesPortsID

// Deprecated: Use [PostgresLeaderID].
const DatabaseID = PostgresLeaderID

// Deprecated: Use [UpgradeWindowID].
const WindowID = UpgradeWindowID

// Deprecated: Use [ResilienceOrderID].
const OrderID = ResilienceOrderID

// Deprecated: Use [ServiceTarget].
func ServiceOn(service, node string) string { return ServiceTarget(service, node) }

// Deprecated: Use [UnitRef].
func UnitOf(service, node string) FindingRef { return UnitRef(service, node) }

// Deprecated: Use [UnitOfMeshService].
func MeshUnit(service string) string { return UnitOfMeshService(service) }

// Deprecated: Use [PortOwnerRefs].
func ListenerOf(node string, p platform.Port) []FindingRef { return PortOwnerRefs(node, p) }

// Deprecated: Use [LocalPortRef].
func AnswerOf(node string, port int) FindingRef { return LocalPortRef(node, port) }

// Deprecated: Use [PingRef].
func PingOf(node string) FindingRef { return PingRef(node) }

// Deprecated: Use [PortRef].
func PortOf(node string, port int, protocol string) FindingRef { return PortRef(node, port, protocol) }

// Deprecated: Use [HostsEntryRef].
func LineOf(node string) FindingRef { return HostsEntryRef(node) }

// Deprecated: Use [HostsAgreementRef].
func AgreeOf(node string) FindingRef { return HostsAgreementRef(node) }

// Deprecated: Use [HostsDuplicateRef].
func OnceOf(node string) FindingRef { return HostsDuplicateRef(node) }

// Deprecated: Use [DNSForwardRef].
func NameOf(node string) FindingRef { return DNSForwardRef(node) }

// Deprecated: Use [PublicNameRef].
func PublicNameOf(name string) FindingRef { return PublicNameRef(name) }

// Deprecated: Use [ResolversRef].
func ResolversOf(node string) FindingRef { return ResolversRef(node) }

// Deprecated: Use [SupportedOSRef].
func OSOf(node string) FindingRef { return SupportedOSRef(node) }

// Deprecated: Use [KafkaBrokerRef].
func BrokerOf(node string) FindingRef { return KafkaBrokerRef(node) }

// Deprecated: Use [ZooKeeperRef].
func ZooKeeperOf(node string) FindingRef { return ZooKeeperRef(node) }

// Deprecated: Use [PostgresLeaderRef].
func DatabaseLeader() FindingRef { return PostgresLeaderRef() }

// Deprecated: Use [MeshAgentRef].
func AgentOf(node string) FindingRef { return MeshAgentRef(node) }

// Deprecated: Use [MeshMemberRef].
func MemberOf(node string) FindingRef { return MeshMemberRef(node) }

// Deprecated: Use [MeshLDAPRef].
func ListingOf(node string) FindingRef { return MeshLDAPRef(node) }

// Deprecated: Use [MeshLeaderRef].
func LeaderOf(mesh string) FindingRef { return MeshLeaderRef(mesh) }

// Deprecated: Use [HostsSelfRef].
func SelfOf(node string) FindingRef { return HostsSelfRef(node) }

// Deprecated: Use [InstallationRef].
func InstallationOf(node string) FindingRef { return InstallationRef(node) }

// Deprecated: Use [ClockOffsetRef].
func ClockOf(node string) FindingRef { return ClockOffsetRef(node) }

// Deprecated: Use [AddressRefs].
func AddressOf(node string) []FindingRef { return AddressRefs(node) }

// Deprecated: Use [LDAPReachableRef].
func DirectoryOf(node string) FindingRef { return LDAPReachableRef(node) }

// Deprecated: Use [DirectoryPasswordsRef].
func PasswordsOf(node string) FindingRef { return DirectoryPasswordsRef(node) }

// Deprecated: Use [OutboundSMTPRef].
func OutgoingMail() FindingRef { return OutboundSMTPRef() }

// Deprecated: Use [FreeSpaceRef].
func SpaceOf(point string) FindingRef { return FreeSpaceRef(point) }

// Deprecated: Use [PatroniRefs].
func PatroniOf(node string) []FindingRef { return PatroniRefs(node) }

// Deprecated: Use [WithTimeFraction].
func Share(ctx context.Context, part float64) (context.Context, context.CancelFunc) {
	return WithTimeFraction(ctx, part)
}

// Deprecated: Use [WithRunDeadline].
func Ending(ctx context.Context, end time.Time) context.Context { return WithRunDeadline(ctx, end) }

// Deprecated: Use [CleanupContext].
func Afterwards(ctx context.Context, most time.Duration) (context.Context, context.CancelFunc) {
	return CleanupContext(ctx, most)
}

// Deprecated: Use [WaitBeforeRetry].
func Pause(ctx context.Context) bool { return WaitBeforeRetry(ctx) }

// Deprecated: Use [Observations].
type Record = Observations

// Deprecated: Use [NewObservations].
func NewRecord(seen []Observation) Observations { return NewObservations(seen) }

// Deprecated: Use [Observations.ByVantage].
func (r Observations) Each() iter.Seq2[string, Observations] { return r.ByVantage() }

// Deprecated: Use [GroupObservations].
func Grouped(seen []Observation, by func(*Observation) string) map[string][]Observation {
	return GroupObservations(seen, by)
}

// Deprecated: Use [NodeList].
type Nodes = NodeList

// Deprecated: Use [NodeList.All].
func (n NodeList) Each() iter.Seq2[string, string] { return n.All() }

// Deprecated: Use [Remedy.OnNode].
func (r Remedy) On(node string) Remedy { return r.OnNode(node) }

// Deprecated: Use [Fixf] and [Remedy.Run].
func Run(commands string) Remedy { return unquotedRemedy(Step{Run: commands}) }

// Deprecated: Use [Fixf] and [Remedy.RunHere].
func RunHere(commands string) Remedy { return unquotedRemedy(Step{Run: commands, Here: true}) }

// Deprecated: Use [Fixf] and [Remedy.RunOn].
func RunOn(node, commands string) Remedy { return unquotedRemedy(Step{Run: commands, Node: node}) }

func unquotedRemedy(step Step) Remedy {
	if step.Run == "" {
		return nil
	}
	return Remedy{step}
}

// Deprecated: Use [Fixf].
func Advise(sentence string) Remedy { return Remedy{{Advice: sentence}} }

// Deprecated: Use [Remedy.Automate].
func (r Remedy) Mends(state string) Remedy {
	steps := r.Repeatable()
	for i, step := range steps {
		if step.Repeatable {
			steps[i].State = state
		}
	}
	return steps
}

// Deprecated: Use [Remedy.ForVantage].
func (r Remedy) From(vantage string) Remedy { return r.ForVantage(vantage) }

// Deprecated: Use [TranslateOldCheckName].
func Today(check, target string) (string, string) { return TranslateOldCheckName(check, target) }

// Deprecated: Use HostnameRemedy of package fix.
func SetHostname(v Vantage, current string) Remedy {
	if !platform.IsValidFQDN(v.Node) {
		return nil
	}

	remedy := RunHere("hostnamectl set-hostname " + v.Node)
	if v.Phase != Preinstall && !strings.EqualFold(current, v.Node) {
		return remedy
	}
	return remedy.Mends("uname -n; cat /etc/hostname")
}

// Deprecated: Use [Scope.WithSelectedChecks].
func (s Scope) Asking(asked func(id string) bool) Scope { return s.WithSelectedChecks(asked) }

// Deprecated: Use [Scope.IsSelected].
func (s Scope) Asked(id string) bool { return s.IsSelected(id) }

// Deprecated: Use [ReleaseFromDefault].
const Assumed = ReleaseFromDefault

// Deprecated: Use [ReleaseFromZooKeeperDefault].
const AssumedOld = ReleaseFromZooKeeperDefault

// Deprecated: Use [Vantage.HasKnownRelease].
func (v Vantage) ReleaseRead() bool { return v.HasKnownRelease() }

// Deprecated: Use [Vantage.LacksVersionFile].
func (v Vantage) Unversioned() bool { return v.LacksVersionFile() }

// Deprecated: Use [OS.UsesZmcontrol].
func (o OS) Legacy() bool { return o.UsesZmcontrol() }

// Deprecated: Use [Scope.PlatformVantages].
func (s Scope) Members() []Vantage { return s.PlatformVantages() }

// Deprecated: Use [FilterPlatformVantages].
func MembersOf(vantages []Vantage, isNode func(string) bool) []Vantage {
	return FilterPlatformVantages(vantages, isNode)
}

// Deprecated: Use [Scope.IsJoining].
func (s Scope) Joining(node string) bool { return s.IsJoining(node) }

// Deprecated: Use [Setting.Value].
func (s *Setting[T]) In(scope Scope) T { return s.Value(scope) }

// Deprecated: Use [SettingInfo].
type About = SettingInfo

// Deprecated: Use [FormatSetting].
func Written(value any) string { return FormatSetting(value) }

// Deprecated: Use [SizingProfilesSetting].
var Profiles = SizingProfilesSetting

// Deprecated: Use [MaintenanceWindowsSetting].
var Windows = MaintenanceWindowsSetting

// Deprecated: Use [MaintenanceWindow].
type Window = MaintenanceWindow

// Deprecated: Use [Waiver.MatchesVantage].
func (w Waiver) From(vantage string) bool { return w.MatchesVantage(vantage) }

// Deprecated: Use [Waiver.Matches].
func (w Waiver) For(f Finding) bool { return w.Matches(f) }

// Deprecated: Use [Waiver.RefusalReason].
func (w Waiver) Refuses(f Finding, now time.Time) string { return w.RefusalReason(f, now) }

// Deprecated: Use [MaintenanceWindow.AppliesTo].
func (w MaintenanceWindow) Of(node string) bool { return w.AppliesTo(node) }

// Deprecated: Use [MaintenanceWindow.IsActive].
func (w MaintenanceWindow) Open(now time.Time) bool { return w.IsActive(now) }

// Deprecated: Use [Suite.ValidateKind].
func (s Suite) Known(o Observation) error { return s.ValidateKind(o) }

// Deprecated: Use [Suite.ValidateData].
func (s Suite) Readable(o Observation) error { return s.ValidateData(o) }

// Deprecated: Use [Suite.ValidateFields].
func (s Suite) Exact(o Observation) error { return s.ValidateFields(o) }

// Deprecated: Use [Module.Probes].
func (m *Module) Looks() []AnyProbe { return m.Probes() }

// Deprecated: Use [MaxListedFindings].
const Listed = MaxListedFindings

// Deprecated: Use [Scope.NewTally].
func (s Scope) Tally() *Tally { return s.NewTally() }

// Deprecated: Use [Tally.CountPasses].
func (t *Tally) Count(c *Check, p Provenance, passes int, measured ...Measurement) bool {
	return t.CountPasses(c, p, passes, measured...)
}

// Deprecated: Use [Textf].
func Say(format string, args ...any) Text { return Textf(format, args...) }

// Deprecated: Use [Text.WithoutAmounts].
func (t Text) Steady() string { return t.WithoutAmounts() }

// Deprecated: Use [Text.WithoutValues].
func (t Text) Form() string { return t.WithoutValues() }

// Deprecated: Use [Text.WithoutName].
func (t Text) Around(name string) string { return t.WithoutName(name) }

// Deprecated: Use [MessagePlaceholder].
const Gap = MessagePlaceholder

// Deprecated: Use [JoinTexts].
func Join(texts []Text, separator string) Text { return JoinTexts(texts, separator) }

// Deprecated: Use [TextLines].
type Lines = TextLines

// Deprecated: Use [FormatNumber].
func Figure(v float64, digits int) string { return FormatNumber(v, digits) }

// Deprecated: Use [MemoizeByData].
func Derived[Ask, Seen, T any](probe *Probe[Ask, Seen], derive func(Seen) T) func(ProbeResult[Ask, Seen]) T {
	return MemoizeByData[Ask, Seen, T](probe, derive)
}

// Deprecated: Use [Host.RegisterSecret].
func (h Host) Hide(secret string) { h.RegisterSecret(secret) }

// Deprecated: Use [ListeningNetwork].
type Listening = ListeningNetwork

// Deprecated: Use [TimestampedConn].
type Stamped = TimestampedConn

// Deprecated: Use [NeighbourTable].
type Neighbouring = NeighbourTable

// Deprecated: Use [MaxFileSize].
const MaxFile = MaxFileSize

// Deprecated: Use [StopReasonLocalFirewall].
const OwnFirewall = StopReasonLocalFirewall

// Deprecated: Use [StopReasonBlackholeRoute].
const BlackholeRoute = StopReasonBlackholeRoute

// Deprecated: Use [StopReasonProhibitRoute].
const ProhibitRoute = StopReasonProhibitRoute

// Deprecated: Use [OutOfRangeError].
type OutOfRange = OutOfRangeError

// Deprecated: Use [ClusterTransitionCheckIDs].
var Restless = ClusterTransitionCheckIDs

// settingsNotesKey is the key under which Settings.Note stores its notes. No setting has an empty name.
const settingsNotesKey = ""

// Deprecated: Append to Scope.Notes instead.
func (s Settings) Note(text string) { s[settingsNotesKey] = append(s.Notes(), text) }

// Deprecated: Read Scope.Notes instead.
func (s Settings) Notes() []string {
	notes, _ := s[settingsNotesKey].([]string)
	return notes
}
