package s3

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// clockSkewFailLimit is the clock difference from which S3 rejects requests with RequestTimeTooSkewed.
	clockSkewFailLimit = 15 * time.Minute
	// clockSkewWarnLimit is a tenth of the difference that S3 rejects. No healthy clock is that far off.
	clockSkewWarnLimit = 90 * time.Second
)

// An endpointResult is the endpoint probe's result on one node.
type endpointResult struct {
	checks.ProbeResult[platform.Bucket, endpointData]
	endpointData
	// buckets holds the same node's results for the buckets at this endpoint.
	buckets []bucketResult
}

func newEndpointResult(result checks.ProbeResult[platform.Bucket, endpointData], buckets []bucketResult) endpointResult {
	data, _ := result.Data()
	return endpointResult{
		ProbeResult:  result,
		endpointData: data,
		buckets: xslices.Filter(buckets, func(bucket bucketResult) bool {
			return bucket.Vantage == result.Vantage && bucket.Target.Address == result.Target.Address
		}),
	}
}

// hostname returns the endpoint's name without the port.
func (e endpointResult) hostname() string {
	host, _, _ := net.SplitHostPort(e.Target.Name)
	return host
}

func (e endpointResult) judgeEndpoint() checks.Finding {
	target := e.Target.Name
	if _, ok := e.Data(); !ok {
		return endpointCheck.UnknownFromProbe(e, target)
	}
	if e.ResolveErr != "" {
		return e.judgeUnresolvedName()
	}
	if finding, found := e.findUnusableAddresses(); found {
		return finding
	}

	for _, bucket := range e.buckets {
		if bucket.notS3Reason() != "" {
			return e.judgeMissingAPI(bucket)
		}
	}

	isUntested := func(address addressData) bool { return address.Contact == peer.Contact{} }
	switch {
	case len(e.Addresses) == 0 || slices.ContainsFunc(e.Addresses, isUntested):
		return endpointCheck.CouldNotCheck(e, target, "%s",
			errortext.Clause(cmp.Or(e.ProbeError().String(), "some addresses of the object storage were not tested")))
	case usesPlainHTTP(e.Target.Ask):
		finding := endpointCheck.Warn(e, target, "the S3 endpoint %s uses plain HTTP, so mail crosses the network unencrypted", target).
			Got("http").
			Want("https").
			WithRemedy(byOrigin(e.Target.Ask,
				checks.Fixf("Enable TLS on the object storage, then change the endpoint in the configuration to HTTPS."),
				checks.Fixf("Enable TLS on the object storage, then change --endpoint to HTTPS.")))
		return headline.Mark(finding, "S3 traffic is not encrypted", "S3 traffic is now encrypted")
	case len(e.Addresses) == 1:
		return endpointCheck.Pass(e, target,
			"the object storage at %s responds over TLS; its %s", target, e.describeValidity())
	}
	return endpointCheck.Pass(e, target,
		"%s addresses of the object storage at %s respond over TLS; the %s",
		checks.Amount(english.All(len(e.Addresses))), target, e.describeValidity())
}

// judgeMissingAPI returns the failure of an endpoint that responds, but does not serve the bucket's S3 requests.
func (e endpointResult) judgeMissingAPI(bucket bucketResult) checks.Finding {
	target, config := e.Target.Name, e.Target.Ask

	if bucket.Steps[0].IgnoredHostname && e.hostname() != hostnameOf(config.Endpoint) {
		return endpointCheck.Fail(bucket, target, "the object storage does not recognize the bucket by its hostname %s", e.hostname()).
			Got("%s", bucket.notS3Reason()).
			WithRemedy(byOrigin(config,
				checks.Fixf("Enable path_style in the configuration. Carbonio will need path style too."),
				checks.Fixf("Add --path-style. Carbonio will need path style too.")))
	}

	remedy := byOrigin(config,
		checks.Fixf("In the configuration, set \"endpoint\" to the address and port of the S3 API. Do not use the address of a management console or a web server."),
		checks.Fixf("Set --endpoint to the address and port of the S3 API. Do not use the address of a management console or a web server.")).
		InspectHere("curl -sSi %s/", config.Endpoint)
	message := byOrigin(config,
		checks.Textf("the configured object storage endpoint %s is not an S3 API", target),
		checks.Textf("the endpoint %s is not an S3 API", target))
	return endpointCheck.Fail(bucket, target, "%s", message).
		Got("%s", bucket.notS3Reason()).
		Want("an S3 response").
		WithRemedy(remedy)
}

func (e endpointResult) judgeUnresolvedName() checks.Finding {
	finding := endpointCheck.Fail(e, e.Target.Name, "the hostname of the object storage at %s does not resolve%s",
		e.Target.Name, errortext.LookupSuffix(e.ResolveErr))

	endpointHost := hostnameOf(e.Target.Ask.Endpoint)
	remedy := byOrigin(e.Target.Ask,
		checks.Fixf("Correct the endpoint in the configuration or add its hostname to DNS, then test the lookup."),
		checks.Fixf("Correct --endpoint or add its hostname to DNS, then test the lookup.")).
		InspectHere("getent ahosts %s", endpointHost)

	// The name that failed is the bucket's own. With flags, path style is chosen if it helps, so the endpoint comes first.
	if endpointHost != e.hostname() {
		remedy = byOrigin(e.Target.Ask,
			checks.Fixf("Enable path_style in the configuration, unless the bucket should have a separate hostname under %s.", endpointHost),
			remedy.Then(checks.Fixf("If that hostname resolves, add --path-style.")))
	}
	return finding.WithRemedy(remedy)
}

// hostnameOf returns the hostname in a URL, or "" if the URL is invalid.
func hostnameOf(endpoint string) string {
	parsed, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	return parsed.Hostname()
}

// findUnusableAddresses returns a failure and true if any IP address of the endpoint has a problem.
func (e endpointResult) findUnusableAddresses() (checks.Finding, bool) {
	var lines []string
	var firstProblem string
	var firstRemedy checks.Remedy

	ignoreStatus := e.failsOnlyAnonymousRequests()
	for _, address := range e.Addresses {
		if ignoreStatus {
			address.Status = 0
		}
		problem, remedy := e.addressProblem(address)
		if problem == "" {
			continue
		}

		lines = append(lines, withSubject(address.Address, problem))
		firstProblem = cmp.Or(firstProblem, problem)
		if len(firstRemedy) == 0 {
			firstRemedy = remedy
		}
	}

	if e.Target.Ask.IsFromFlags {
		// The check's default remedy names the configuration.
		firstRemedy = firstRemedy.Or(checks.Fixf("Check --endpoint. It needs the scheme, host and port of a running S3 API."))
	}

	switch len(lines) {
	case 0:
		return checks.Finding{}, false
	case len(e.Addresses):
		return endpointCheck.Fail(e, e.Target.Name, "%s", withSubject("the object storage at "+e.Target.Name, firstProblem)).
			Got("%s", multiline.Join(lines)).
			WithRemedy(firstRemedy), true
	}
	return endpointCheck.Fail(e, e.Target.Name,
		"%d of the %d addresses of the object storage at %s cannot be used", len(lines), len(e.Addresses), e.Target.Name).
		Got("%s", multiline.Join(lines)).
		Want("a response from every address").
		WithRemedy(firstRemedy), true
}

// withSubject returns a problem from addressProblem with the subject in place of its opening pronoun.
func withSubject(subject, problem string) string {
	if rest, ok := strings.CutPrefix(problem, "its certificate "); ok {
		return "the certificate of " + subject + " " + rest
	}
	return subject + " " + strings.TrimPrefix(problem, "it ")
}

// failsOnlyAnonymousRequests reports whether every address returns a server error for "GET /" without credentials,
// while S3 responds to signed requests. That is harmless, and happens when a proxy routes only signed requests.
func (e endpointResult) failsOnlyAnonymousRequests() bool {
	isS3Response := func(step stepOutcome) bool { return step.succeeded() || step.Code != "" && !step.isServerError() }
	servesSignedRequests := slices.ContainsFunc(e.buckets, func(bucket bucketResult) bool {
		return slices.ContainsFunc(bucket.Steps, isS3Response)
	})

	return servesSignedRequests && xslices.All(e.Addresses, func(address addressData) bool {
		return address.Status >= http.StatusInternalServerError
	})
}

// describeValidity returns a text such as "certificate is valid until 2027-04-01", for the first of the endpoint's
// certificates to expire.
func (e endpointResult) describeValidity() checks.Text {
	var first peer.Certificate
	for _, address := range e.Addresses {
		if cert := address.Certificate; cert != nil && (first.Until.IsZero() || cert.Until.Before(first.Until)) {
			first = *cert
		}
	}

	date := checks.Amount(first.Until.UTC().Format(time.DateOnly))
	if first.Ending != "" {
		return checks.Textf("certificate's chain is valid until %s", date)
	}
	return checks.Textf("certificate is valid until %s", date)
}

// addressProblem returns why an IP address cannot be used, and the remedy.
// The problem is "" if the address works or could not be tested.
func (e endpointResult) addressProblem(address addressData) (problem string, remedy checks.Remedy) {
	if address.Certificate != nil {
		if problem, remedy := e.certificateProblem(*address.Certificate); problem != "" {
			return problem, remedy
		}
	}

	contact := address.Contact
	switch {
	case address.OtherScheme && usesPlainHTTP(e.Target.Ask):
		return "it uses TLS, but the endpoint is set to plain HTTP",
			byOrigin(e.Target.Ask,
				checks.Fixf("Change the endpoint in the configuration to HTTPS."),
				checks.Fixf("Change --endpoint to HTTPS."))
	case address.OtherScheme:
		return "it uses plain HTTP, but the endpoint is set to HTTPS",
			byOrigin(e.Target.Ask,
				checks.Fixf("Enable TLS on the object storage, or change the endpoint in the configuration to HTTP."),
				checks.Fixf("Enable TLS on the object storage, or change --endpoint to HTTP."))
	case address.Status >= 500 && !address.Throttled:
		remedy = checks.Fixf("Read the error response, then check the object storage and any proxy in front of it.").
			InspectHere("curl -sS %s/", e.Target.Ask.Endpoint)
		return fmt.Sprintf("it is returning HTTP %d", address.Status), remedy

	case contact == peer.Contact{}, contact.State == peer.Open:
		return "", nil
	case contact.State == peer.Refused:
		remedy = byOrigin(e.Target.Ask,
			checks.Fixf("Start the object storage and its proxy, or correct the endpoint's port in the configuration."),
			checks.Fixf("Start the object storage and its proxy, or correct the port in --endpoint."))
	case !contact.ReachedHost():
		host, port, _ := net.SplitHostPort(address.Address)
		remedy = checks.Fixf("Allow the connection in the firewalls between this node and the object storage, then test the connection.").
			InspectHere("nc -vz %s %s", host, port)
	}
	return "it " + contact.String(), remedy
}

// certificateProblem returns why the certificate is not valid, and the remedy. The problem is "" for a valid one.
func (e endpointResult) certificateProblem(cert peer.Certificate) (problem string, remedy checks.Remedy) {
	problem = "its certificate " + cert.DescribeFault(e.At, e.hostname())

	switch cert.Fault(e.At) {
	case "":
		return "", nil
	case peer.Expired:
		remedy = checks.Fixf("Renew the object storage's certificate.")
		if cert.Ending != "" {
			remedy = checks.Fixf("Replace the expired CA certificate with its successor, on the object storage or in this node's trusted CAs.")
		}
	case peer.NotYetValid:
		remedy = checks.Fixf("Compare this node's clock with the object storage's clock.").InspectHere("date -u")

	case peer.NameMismatch:
		problem += ", only for " + cmp.Or(english.List(cert.Names), cert.Subject)
		remedy = checks.Fixf("Use a hostname from the certificate as the endpoint, or issue a certificate for %s.", e.hostname())
		if e.isValidForPathStyle(cert) {
			remedy = byOrigin(e.Target.Ask,
				checks.Fixf("Enable path_style in the configuration, because the certificate covers the endpoint but not the bucket's hostname."),
				checks.Fixf("Add --path-style, because the certificate covers the endpoint but not the bucket's hostname."))
		}

	case peer.UntrustedCA:
		problem += "; it was issued by " + cert.Issuer
		if e.CAFileErr != "" {
			problem += ", and " + errortext.Clause(e.CAFileErr)
		}
		remedy = byOrigin(e.Target.Ask,
			checks.Fixf("Set ca_file in the configuration to the certificate of the issuing CA, and add the CA to Carbonio's trust store."),
			checks.Fixf("Set --ca-file to the certificate of the issuing CA, and add the CA to Carbonio's trust store."))
	}
	return problem, remedy
}

// isValidForPathStyle reports whether the certificate would be valid for the host ENDPOINT instead of BUCKET.ENDPOINT.
// A certificate can cover only the shorter name for two reasons: it has no wildcard, or the bucket's name contains
// dots, which no wildcard matches.
func (e endpointResult) isValidForPathStyle(cert peer.Certificate) bool {
	bucket := e.Target.Ask
	endpointName, isVirtualHost := strings.CutPrefix(e.hostname(), bucket.Bucket+".")
	_, domain, _ := strings.Cut(endpointName, ".")

	coversEndpoint := slices.Contains(cert.Names, endpointName) || slices.Contains(cert.Names, "*."+domain)
	return isVirtualHost && !bucket.PathStyle && coversEndpoint
}

// clockEvidenceFromSignedRequests reports whether the server rejected a signed request because of clock skew, and
// whether it accepted a signed request. The first return value names the probe results that show this, so that a
// finding can cite them.
func (e endpointResult) clockEvidenceFromSignedRequests() (basis checks.Provenance, rejected, accepted bool) {
	for _, bucket := range e.buckets {
		rejected = len(bucket.Steps) > 0 && bucket.Steps[0].Code == codeRequestTimeTooSkewed
		accepted = slices.ContainsFunc(bucket.Steps, stepOutcome.provesSignatureAccepted)
		if rejected || accepted {
			return checks.Combine(e.Proof(), bucket.Proof()), rejected, accepted
		}
	}
	return e.Proof(), false, false
}

// largestClockSkew returns the largest clock difference of any address, or nil if no address reported its time.
func (e endpointResult) largestClockSkew() *time.Duration {
	var largest *time.Duration
	for _, address := range e.Addresses {
		if address.Skew != nil && (largest == nil || address.Skew.Abs() > largest.Abs()) {
			largest = address.Skew
		}
	}
	return largest
}

func (e endpointResult) judgeClock() checks.Finding {
	target := e.Target.Name
	basis, rejected, accepted := e.clockEvidenceFromSignedRequests()
	skew := e.largestClockSkew()
	_, ok := e.Data()

	switch {
	case skew == nil && rejected:
		return clockSkewCheck.Fail(basis, target,
			"the object storage at %s is rejecting requests because its clock and this node's are more than 15 minutes apart", target).
			Got("%s", codeRequestTimeTooSkewed).
			Want("clocks that are less than 15 minutes apart")
	case !ok:
		return clockSkewCheck.UnknownFromProbe(e, target)
	case skew == nil:
		return clockSkewCheck.Unknown(e, target, "the object storage at %s did not report its time", target).
			CausedBy(endpointCheck.Ref(target))
	}

	description := formatClockSkew(*skew)
	switch {
	case skew.Abs() >= clockSkewFailLimit && accepted:
		return clockSkewCheck.Warn(basis, target,
			"the clock of the object storage at %s is %s; requests still work, but most S3 servers allow only 15 minutes of skew",
			target, description).
			Got("a clock that is %s", description).
			Want("synchronized clocks")
	case skew.Abs() >= clockSkewFailLimit || rejected:
		return clockSkewCheck.Fail(basis, target,
			"the clock of the object storage at %s is %s, so requests are being rejected", target, description).
			Got("a clock that is %s", description).
			Want("clocks that are less than 15 minutes apart")
	case skew.Abs() >= clockSkewWarnLimit:
		return clockSkewCheck.Warn(e, target,
			"the clock of the object storage at %s is %s; requests will fail when the difference reaches 15 minutes", target, description).
			Got("a clock that is %s", description).
			Want("synchronized clocks")
	}
	return clockSkewCheck.Pass(e, target, "the clock of the object storage at %s matches this node's", target)
}

// formatClockSkew returns a phrase about the server's clock, such as "1 hour behind this node's".
// It rounds to ten seconds because the measurement is not accurate to the second.
func formatClockSkew(skew time.Duration) checks.Amount {
	skew = skew.Round(10 * time.Second)
	if skew < 0 {
		return checks.Amount(amount.Period(skew.Abs()).String() + " behind this node's")
	}
	return checks.Amount(amount.Period(skew).String() + " ahead of this node's")
}
