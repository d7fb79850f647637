package access

import (
	"net/http"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/platform"
)

const nginxCertificatePath = "/opt/zextras/conf/nginx.crt"

// A webmailJudge judges what one proxy has observed.
type webmailJudge struct {
	scope  checks.Scope
	result checks.ProbeResult[webmailParams, webmailData]
	data   webmailData
	node   string

	isNginxStarting, isMailboxStarting bool
	// doubt is set if the last attempt of a user has failed, or a test account could not prove the login.
	doubt string
}

func judgeWebmail(scope checks.Scope, observations checks.Observations, doubt string) []checks.Finding {
	starting := findStartingUnits(observations)
	isMailboxStarting := starting.hasMailbox(scope)

	var findings []checks.Finding
	for result := range webmailProbe.Results(observations) {
		data, _ := result.Data()
		proxy := webmailJudge{
			scope:             scope,
			result:            result,
			data:              data,
			node:              result.Target.Name,
			isNginxStarting:   slices.Contains(starting[result.Vantage], programs.Nginx.Unit),
			isMailboxStarting: isMailboxStarting,
			doubt:             doubt,
		}
		findings = append(findings, proxy.judge())
	}
	return findings
}

func (j webmailJudge) judge() checks.Finding {
	login, mailbox := j.data.Login, j.data.Mailbox

	switch {
	case !j.result.Proof().IsComplete():
		return webmailCheck.UnknownFromProbe(j.result, j.node).CausedBy(checks.AddressRefs(j.node)...)
	case login.isFailure(), login.isUnexplainedRefusal():
		return j.judgeLoginFailure()
	case mailbox.isFailure():
		return j.judgeMailboxFailure()
	case j.data.Client.isFailure(), j.data.Client.isUnexplainedRefusal() && login.Status == http.StatusOK:
		return j.judgeClientFailure()

	case login.Status != http.StatusOK:
		return j.skip(login.describeBarrier("the login page"))
	case mailbox.isUnexplainedRefusal():
		finding := webmailCheck.Warn(j.result, j.node, "the request for %s through nginx returned %s",
			mailboxPath, mailbox.formatStatus()).
			Got("%s", mailbox.formatStatus()).
			Want("HTTP 200").
			WithRemedy(j.upstreamRemedy()).
			CausedBy(mailboxAddresses(j.scope, mailboxHTTPPort)...).
			Shows(j.through(userservice.Webmail.NotSeen("the mailbox's health path returns %s; try it in a browser", mailbox.formatStatus())))
		finding.MayBeConsequence = true
		finding.ErrorLines = mailbox.ErrorLines.Shown()
		return finding
	case mailbox.Status != http.StatusOK:
		return j.skip(mailbox.describeBarrier("the mailbox's health path"))
	case j.data.HasOutsideLogin:
		return j.skip(checks.Textf("the start page redirects elsewhere, as with single sign-on"))
	}

	for _, request := range webpage.Requests {
		if response := j.data.FirstRequests[request.Path]; response.lacksAnswerTo(request) {
			return j.judgeFirstRequest(request, response)
		}
	}

	effect := j.through(userservice.Webmail.Works(j.result.At, "the login page and the mailbox respond"))
	if j.doubt != "" {
		effect = userservice.Webmail.NotSeen("%s", j.doubt)
	}
	return webmailCheck.Pass(j.result, j.node, "nginx on %s serves the login page and can reach a mailstore", j.node).Shows(effect)
}

// isFailure reports whether the request got no response or a server error, without a deliberate reason.
func (r webResponse) isFailure() bool {
	hasNoResponse := r.State != "" && r.State != peer.Open && !r.RefusesOurTLS
	return !r.IsRestricted && hasNoResponse || r.Status >= http.StatusInternalServerError
}

func (r webResponse) isUnexplainedRefusal() bool {
	return !r.IsRestricted && (r.Status == http.StatusForbidden || r.Status == http.StatusNotFound)
}

func (r webResponse) formatStatus() string { return "HTTP " + strconv.Itoa(r.Status) }

// describeBarrier returns why a response that is no failure does not show whether the page works.
func (r webResponse) describeBarrier(page string) checks.Text {
	switch {
	case r.RefusesOurTLS:
		return checks.Textf("nginx requires a client certificate or other TLS settings")
	case r.IsRestricted:
		return checks.Textf("a rule of nginx restricts %s", page)
	case r.Status == http.StatusBadRequest:
		return checks.Textf("nginx returns HTTP 400, and may require a client certificate or another hostname")
	case r.Status == http.StatusUnauthorized:
		return checks.Textf("%s is behind another login", page)
	case r.Status >= http.StatusMultipleChoices && r.Status < http.StatusBadRequest:
		return checks.Textf("%s redirects elsewhere, as with single sign-on", page)
	}
	return checks.Textf("%s returns %s", page, r.formatStatus())
}

// judgeLoginFailure returns the finding for a proxy that does not serve the login page.
func (j webmailJudge) judgeLoginFailure() checks.Finding {
	login := j.data.Login
	port := int(j.data.Endpoint.Address.Port())

	var finding checks.Finding
	switch {
	case login.Status == 0 && j.isNginxStarting:
		return j.skipWhileStarting("nginx")
	case login.State == peer.Refused && j.data.IsUnconfigured:
		// Webmail can be switched off on a proxy (zimbraReverseProxyHttpEnabled). services.ports judges the closed port.
		return j.skip(checks.Textf("nginx is not configured for webmail"))
	case j.data.ConfigError != nil && login.Status < http.StatusInternalServerError:
		// Another port, the PROXY protocol or a rule could be the reason.
		return webmailCheck.Unknown(j.result, j.node,
			"nginx is not serving the login page to this node, and its configuration could not be read because %s",
			*j.data.ConfigError).
			CausedBy(listenerCauses(j.scope, j.node, programs.Nginx.Unit, port)...)

	case login.Status == 0:
		finding = webmailCheck.Fail(j.result, j.node, "webmail on port %s %s", strconv.Itoa(port), login.Contact).
			Got("%s", login.Contact).
			CausedBy(certificateCauses(nginxCertificatePath)...).
			Shows(j.through(userservice.Webmail.Broken("the proxy does not serve the login page")))
		finding = headline.Mark(finding, "webmail cannot be reached", "webmail works again")
	default:
		finding = webmailCheck.Fail(j.result, j.node, "the webmail login page returns %s", login.formatStatus()).
			Got("%s", login.formatStatus()).
			WithRemedy(loginPageRemedy(j.data)).
			Shows(j.through(userservice.Webmail.Broken("the webmail login page returns %s", login.formatStatus())))
		finding = headline.Mark(finding, "webmail's login page fails", "webmail works again")
	}

	finding.Units = []string{programs.Nginx.Unit}
	finding.ErrorLines = login.ErrorLines.Shown()
	finding.Needs = append(listenerCauses(j.scope, j.node, programs.Nginx.Unit, port), finding.Needs...)
	return finding.Want("HTTP 200 from %s", webpage.Login)
}

func loginPageRemedy(data webmailData) checks.Remedy {
	switch data.Login.Status {
	case http.StatusForbidden:
		return unreadablePageRemedy(data, loginFile)
	case http.StatusNotFound:
		return checks.Fixf("Check whether the login page is installed, and reinstall the package carbonio-login-ui if not.").
			InspectHere("ls -l %s", loginFile)
	}
	return webmailCheck.Remedy
}

func unreadablePageRemedy(data webmailData, file string) checks.Remedy {
	return permissions.Change{Targets: []permissions.Target{data.WebRoot.Or(webRoot)}, Mode: "a+rX", IsRecursive: true}.
		Remedy(checks.Fixf("Make the web client's files readable, and check that the user zextras can access all their parent directories.")).
		InspectHere("namei -l %s", file)
}

// judgeClientFailure returns the finding for a proxy that does not serve the page that follows the login.
func (j webmailJudge) judgeClientFailure() checks.Finding {
	client := j.data.Client
	if client.Status == 0 && j.isNginxStarting {
		return j.skipWhileStarting("nginx")
	}

	remedy := checks.Fixf("Check whether the web client's files exist and are readable, and reinstall the package "+
		"carbonio-shell-ui if they are missing.").
		InspectHere("namei -l %s", clientFile)
	result := "returns " + client.formatStatus()
	switch client.Status {
	case 0:
		remedy = webmailCheck.Remedy
		result = "does not load"
	case http.StatusForbidden:
		remedy = unreadablePageRemedy(j.data, clientFile)
	}

	finding := webmailCheck.Fail(j.result, j.node, "the web client %s, so users get no further than the login page", result).
		Want("HTTP 200 from %s", webpage.Client).
		WithRemedy(remedy).
		CausedBy(programs.Nginx.Ref(j.node)).
		Shows(j.through(userservice.Webmail.Broken("the web client %s", result)))
	finding.Units = []string{programs.Nginx.Unit}
	finding.ErrorLines = client.ErrorLines.Shown()
	return finding
}

func (j webmailJudge) upstreamRemedy() checks.Remedy {
	return checks.Fixf("Check that nginx's upstream servers are the mailstores, and that their names resolve to the "+
		"right addresses.").
		InspectHere("grep -rE 'server +[^ ]+:[0-9]+' /opt/zextras/conf/nginx/includes").
		InspectHere("%s", fix.AsZextras("carbonio prov -l gas mailbox")).
		Then(apply.On(j.scope, j.node).Load(apply.Upstreams))
}

// judgeMailboxFailure returns the finding for a proxy that gets no good response from a mailbox.
func (j webmailJudge) judgeMailboxFailure() checks.Finding {
	mailbox := j.data.Mailbox
	if j.isMailboxStarting {
		return j.skipWhileStarting("the mailbox")
	}

	// nginx returns these statuses after it has tried every mailstore. Any other result may be that of only one.
	isGatewayError := mailbox.Status == http.StatusBadGateway || mailbox.Status == http.StatusGatewayTimeout
	affect := func(format string, args ...any) userservice.Effect {
		return j.through(userservice.Webmail.Broken(format, args...))
	}
	if !isGatewayError && len(j.scope.Topology.NodesWith(platform.ComponentMailstore)) > 1 {
		affect = userservice.Webmail.Degraded
	}

	var finding checks.Finding
	switch {
	case isGatewayError:
		finding = webmailCheck.Fail(j.result, j.node, "webmail returns %s because nginx cannot reach a mailstore", mailbox.formatStatus()).
			Got("%s", mailbox.formatStatus()).
			WithRemedy(j.upstreamRemedy()).
			Shows(affect("the proxy reaches no mailbox (%s)", mailbox.formatStatus()))
		finding = headline.Mark(finding, "webmail cannot reach the mailbox", "webmail works again")
		finding.Units = []string{programs.Nginx.Unit}
	case mailbox.Status == 0:
		finding = webmailCheck.Fail(j.result, j.node, "the mailstore is not responding to webmail requests").
			Got("a server that %s", mailbox.Contact).
			WithRemedy(j.upstreamRemedy()).
			Shows(affect("the mailbox does not answer through the proxy"))
		finding = headline.Mark(finding, "the mailbox does not answer webmail", "webmail works again")
	default:
		finding = webmailCheck.Fail(j.result, j.node, "a webmail request to the mailstore returned %s", mailbox.formatStatus()).
			Got("%s", mailbox.formatStatus()).
			WithRemedy(checks.Fixf("Look for the reason in nginx's error log, and then in mailbox.log on the mailstores.").
				InspectHere("tail -n 20 %s", programs.NginxLog)).
			Shows(affect("the mailbox returns %s", mailbox.formatStatus()))
	}

	finding.ErrorLines = mailbox.ErrorLines.Shown()
	return finding.Want("HTTP 200 from %s", mailboxPath).
		CausedBy(mailboxAddresses(j.scope, mailboxHTTPPort)...).
		CausedBy(programs.Nginx.Ref(j.node), checks.LocalPortRef(j.node, int(j.data.Endpoint.Address.Port())))
}

// skip returns the finding for webmail that a probe without a login cannot see.
func (j webmailJudge) skip(reason checks.Text) checks.Finding {
	return webmailCheck.Skip(j.result, j.node, "%s", reason).
		Shows(j.through(userservice.Webmail.NotSeen("%s; try it in a browser", reason)))
}

func (j webmailJudge) skipWhileStarting(program string) checks.Finding {
	return webmailCheck.Skip(j.result, j.node, "%s is still starting", program).
		Shows(j.through(userservice.Webmail.NotSeen("%s is still starting; run the check again", program)))
}

func (j webmailJudge) through(effect userservice.Effect) userservice.Effect {
	return effect.Through(platform.ComponentProxy, j.node)
}
