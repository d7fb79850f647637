package mail

// This file explains the failure of one of the platform's own hops: its causes, its effects and its fix.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xnetip"
)

const (
	// implicitTLSPort is the port on which a server expects TLS before it greets (RFC 8314).
	implicitTLSPort = 465

	mailboxErrorsCommand = "grep -E -A 2 ' (WARN|ERROR|FATAL) ' " + programs.MailboxLog + " | tail -n 30"
)

// failingHop is a mailstore, filter, relay host or Postfix transport that accepts no mail.
type failingHop struct {
	delivery.Failure
	role     hopRole
	reason   string
	isBounce bool
}

// name returns the hop as messages name it, such as "the mailstore mbox1.example.com:7025".
func (h failingHop) name() string {
	switch {
	case h.isOpenDKIM():
		return "OpenDKIM, behind " + h.Hop.Endpoint() + ","
	case h.role == roleFilter && filterOnPort(h.Hop.Port) != otherFilter:
		return string(h.role) + " " + filterOnPort(h.Hop.Port).Name + " at " + h.Hop.Endpoint()
	}
	return strings.TrimSpace(string(h.role) + " " + h.Hop.Endpoint())
}

// summary returns the failure in the words of a headline, or "" if the hop is no server that they can name.
func (h failingHop) summary() string {
	if h.role != roleMailstore && h.role != roleFilter && h.role != roleRelay {
		return ""
	}
	return "delivery to " + string(h.role) + " fails"
}

func (h failingHop) isOpenDKIM() bool { return h.role == roleFilter && h.IsOfOpenDKIM(h.reason) }

// describeStoppedFilter returns why mail does not pass the hop, which is a filter.
func (h failingHop) describeStoppedFilter() string {
	if h.isOpenDKIM() {
		return programs.OpenDKIM.Name + " accepts no mail"
	}
	return "the mail filter accepts no mail"
}

// key returns the key of the hop's problem.
func (h failingHop) key() string {
	switch {
	case h.role == roleMailstore && h.Step == delivery.StepLookup:
		return string(roleMailstoreRoute)
	case h.role == roleRelay, h.role == roleMailstoreRoute, h.role == rolePostfix:
		return string(h.role)
	}
	return h.Hop.Endpoint()
}

// isAtPublicAddress reports whether Postfix connects to a public address of a mailstore that has a private one.
func (h failingHop) isAtPublicAddress(scope checks.Scope) bool {
	own := findNode(scope, h.Hop).Address
	return h.role == roleMailstore && h.Step == delivery.StepConnect && xnetip.IsPublic(h.Hop.Address) && own.IsValid() && !xnetip.IsPublic(own)
}

// faults returns the faults by which other findings name the hop's failure as their cause.
func (h failingHop) faults(scope checks.Scope) []fault.Fault {
	if !h.isAtPublicAddress(scope) {
		return nil
	}
	return []fault.Fault{fault.BehindNAT.On(findNode(scope, h.Hop).Name)}
}

// effects returns what the failure means for users, when so many mailstores fail.
func (h failingHop) effects(scope checks.Scope, mta string, failingMailstores int) []userservice.Effect {
	switch h.role {
	case roleMailstore:
		return mailstoreEffects(scope, mta, findNode(scope, h.Hop).Name, failingMailstores)
	case roleMailstoreRoute:
		return incomingMail.brokenAt(mta, "mail reaches no mailstore")
	case roleFilter:
		return servicesOfFilter(h.Hop.Port, true).brokenAt(mta, h.describeStoppedFilter())
	case roleRelay:
		return outgoingMail.brokenAt(mta, "the relay host accepts no mail")
	case rolePostfix:
		return outgoingMail.brokenAt(mta, "Postfix starts no delivery")
	case roleInternal, roleOutside:
	}
	return nil
}

// causes returns the findings that would explain the failure.
func (h failingHop) causes(scope checks.Scope, mta string) []checks.FindingRef {
	causes := h.connectionCauses(scope, mta)
	node := findNode(scope, h.Hop).Name
	if h.Step == delivery.StepLookup {
		causes = append(causes, checks.ResolversRef(mta))
		if node != "" {
			causes = append(causes, checks.DNSForwardRef(node))
		}
	}

	switch h.role {
	case roleMailstore:
		if node != "" {
			causes = append(causes, address.Program(node, lmtpPort), ldapLookupsCheck.Ref(mta), mailstoreCheck.Ref(lmtpTarget(node)))
		}
		if node != "" && h.Step != delivery.StepConnect {
			causes = append(causes, mailstoreCheck.Ref(storeTarget(node)))
		}
	case roleRelay:
		if h.Reply.Code == 0 {
			causes = append(causes, checks.DefaultRouteRef(mta))
		}
	case roleFilter:
		causes = append(causes, checks.DataDiskRef(checks.MailQueueData, mta))
		causes = append(causes, h.filterCauses(mta)...)
	case rolePostfix, roleMailstoreRoute:
		causes = append(causes, checks.DataDiskRef(checks.MailQueueData, mta), ldapLookupsCheck.Ref(mta))
	case roleInternal, roleOutside:
	}

	// master.cf defines both the transports and the ports, so one wrong file loses both.
	if h.Step == delivery.StepTransport {
		causes = append(causes, fault.LacksPorts.Of(programs.Postfix.Unit, mta).Ref())
	}
	return causes
}

// connectionCauses returns the findings that would explain why Postfix cannot connect to a node or a filter.
func (h failingHop) connectionCauses(scope checks.Scope, mta string) []checks.FindingRef {
	hop := h.Hop
	if h.Step != delivery.StepConnect {
		return nil
	}
	if node := findNode(scope, hop).Name; node != "" {
		causes := []checks.FindingRef{address.Port(node, hop.Port)}
		if hop.Address.IsValid() && hop.Address != scope.Node(node).Address {
			causes = append(causes, checks.DNSForwardRef(node))
		}
		return causes
	}
	if hop.Address.IsLoopback() {
		return []checks.FindingRef{filtersCheck.Ref(checks.ServiceTarget(hop.Endpoint(), mta))}
	}
	return nil
}

// filterCauses returns the findings about the programs behind one of Carbonio's filters.
func (h failingHop) filterCauses(mta string) []checks.FindingRef {
	var causes []checks.FindingRef
	if unit := filterOnPort(h.Hop.Port).Unit; unit != "" {
		causes = append(causes, checks.UnitRef(unit, mta))
	}

	if h.IsFromSigningPort(h.reason) {
		causes = append(causes,
			programs.OpenDKIM.Ref(mta),
			filtersCheck.Ref(checks.ServiceTarget("localhost:8465", mta)),
			filtersCheck.Ref(checks.ServiceTarget("127.0.0.1:8465", mta)))
	}
	if delivery.IsVirusScanFailure(h.reason) {
		causes = append(causes, programs.ClamAV.Ref(mta), antivirusCheck.Ref(mta))
	}
	return causes
}

// remedy returns the steps that show why the hop fails.
// Postfix's line in the log only repeats the reason, so they lead to the hop's own log or to its settings.
func (h failingHop) remedy(scope checks.Scope, mta string) checks.Remedy {
	hop := h.Hop
	outlook := "Postfix then retries automatically."
	if h.isBounce {
		outlook = "Postfix does not retry bounced mail."
	}

	onMTA := apply.On(scope, mta)
	isForMailstore := h.role == roleMailstore || h.role == roleMailstoreRoute
	switch node := findNode(scope, hop); {
	case requiresTLS(h.reason):
		return tlsRemedy(h.role, onMTA)
	case h.reason == delivery.PausedTransport:
		return pausedTransportRemedy
	case h.role == roleRelay && (node.Name == mta || delivery.IsLoop(h.reason)):
		return ownRelayRemedy(onMTA)
	case isForMailstore && node.Name == "" && isPlainKey(hop.Name) && !delivery.IsLoop(h.reason) && !hop.Address.IsLoopback():
		return unknownMailstoreRemedy(hop.Name, outlook)
	case h.role == roleMailstore && delivery.IsFullMailbox(h.Failure):
		return quotaRemedy(scope.Edition())
	case h.role == roleMailstore && delivery.IsLockedMailbox(h.Failure):
		return accountStatusRemedy
	case h.Step == delivery.StepLookup && h.role == roleRelay:
		return checks.Fixf("Correct the name %s in zimbraMtaRelayHost, or make it resolve in DNS. %s", hop.Name, outlook).
			InspectHere("host %s", hop.Name).
			Then(changeRelayHostRemedy(onMTA))
	case h.Step == delivery.StepLookup:
		return checks.Fixf("Make sure that the name %s resolves in DNS. %s", hop.Name, outlook).InspectHere("host %s", hop.Name)
	case delivery.IsLoop(h.reason):
		return loopRemedy(onMTA)
	case h.isOpenDKIM():
		return openDKIMRemedy(scope.Vantage(mta).OS, outlook)
	case h.isAtPublicAddress(scope):
		return checks.Fixf("Make sure that /etc/hosts has the address %s for %s, and make Postfix read that file. "+
			"Alternatively, make the resolvers return that address (split DNS). %s", findNode(scope, hop).Address, hop.Name, outlook).
			Then(onMTA.Set(apply.LMTPHostLookup, "native"))
	}

	switch h.role {
	case roleMailstore:
		remedy := checks.Fixf("Find the error in the mailbox log on %s, and correct its cause. %s", hop.Name, outlook)
		if h.Step == delivery.StepConnect {
			remedy = checks.Fixf("Make sure that the mailstore %s runs, and that no firewall blocks its port. %s", hop.Endpoint(), outlook)
		}
		if node := findNode(scope, hop).Name; node != "" {
			return remedy.InspectOn(node, mailboxErrorsCommand)
		}
		return remedy
	case roleFilter:
		if filterOnPort(hop.Port) == otherFilter && hop.Port != delivery.SigningPort && h.Step == delivery.StepConnect {
			return checks.Fixf("Start the filter on port %d, or correct the setting that sends mail there. %s", hop.Port, outlook).
				InspectHere("%s", showParameters("content_filter", "transport_maps")).
				Then(onMTA.Load(apply.PostfixParameters("content_filter", "transport_maps")...))
		}
		return checks.Fixf("Fix the error that the filter has logged. %s "+
			"This command shows the log entries of Carbonio's mail filters.", outlook).
			InspectHere("grep -E ' (amavis|clamd|opendkim)\\[' %s | tail -n 30", programs.MailLog)
	case roleRelay:
		return h.relayRemedy(onMTA, outlook)
	case rolePostfix, roleMailstoreRoute:
		if h.Step != delivery.StepTransport && !delivery.IsTransportFailure(h.reason) && !delivery.LacksTransport(h.reason) {
			return checks.Fixf("Correct the quoted error. %s", outlook)
		}
		parameters := []string{"default_transport", "virtual_transport", "transport_maps", "content_filter"}
		return checks.Fixf("Fix the transport or table that Postfix warns about. %s", outlook).
			InspectHere("%s\ngrep -E 'postfix/.*: (warning|error|fatal):' %s | tail", showParameters(parameters...), programs.MailLog).
			Then(onMTA.Load(apply.PostfixParameters(parameters...)...))
	case roleInternal, roleOutside:
	}
	return checks.Fixf("Find the error in the log of the server %s, and correct its cause. %s", hop.Endpoint(), outlook)
}

// relayRemedy returns the fix for a relay host that has a valid name.
func (h failingHop) relayRemedy(mta apply.Node, outlook string) checks.Remedy {
	settings := showParameters("relayhost", "smtp_sasl_auth_enable", "smtp_sasl_password_maps")
	isSilent := h.Reply.Code == 0 && h.LacksGreeting(h.reason)

	switch {
	case isSilent && h.Step == delivery.StepSession && h.Hop.Port == implicitTLSPort:
		return implicitTLSRemedy(mta)
	case delivery.WantsLogin(h.reason):
		return checks.Fixf("Make Postfix log in to the relay host, with the user and password that its operator gave you "+
			"(zimbraMtaSmtpSaslAuthEnable and zimbraMtaSmtpSaslPasswordMaps). %s", outlook).
			InspectHere("%s", settings).
			Then(mta.Edit(apply.RelayPasswords))
	case isSilent:
		return checks.Fixf("Compare the relay host's name and port (zimbraMtaRelayHost) with the values that its operator gave you. "+
			"If they match, report the error to the operator. %s", outlook).
			InspectHere("%s", settings).
			Then(changeRelayHostRemedy(mta))
	}
	return checks.Fixf("Correct the quoted error, or report it to the relay host's operator. %s", outlook)
}
