package s3

import (
	"cmp"
	"fmt"
	"iter"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

const (
	// skewFail is from where on S3 rejects requests (RequestTimeTooSkewed).
	skewFail = 15 * time.Minute
	// skewWarn is a tenth of that: no healthy clock is so far off.
	skewWarn = 90 * time.Second

	skewed   = "RequestTimeTooSkewed"
	mismatch = "SignatureDoesNotMatch"
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	for s := range endpoints.Results(seen) {
		r, _ := s.Data()
		e := reached{s, r}
		out = append(out, e.judgeEndpoint(seen), e.judgeClock(seen))
	}
	for s := range rounds.Results(seen) {
		r, _ := s.Data()
		out = append(out, trial{s, r}.judge()...)
	}
	for s := range installations.Results(seen) {
		out = append(out, judgeVolumes(scope, s)...)
		out = append(out, judgeCarbonio(s)...)
	}
	out = append(out, judgeShared(scope, seen)...)
	for s := range benchmarks.Results(seen) {
		out = append(out, judgeMeasurement(Limits(scope), s)...)
	}
	return out, nil
}

// reached is an endpoint as one vantage sees it.
type reached struct {
	checks.ProbeResult[platform.Bucket, reachability]
	reachability
}

// host is the name of the endpoint, without the port.
func (r reached) host() string {
	host, _, _ := net.SplitHostPort(r.Target.Name)
	return host
}

func (r reached) judgeEndpoint(seen checks.Observations) checks.Finding {
	at := r.Target.Name
	if _, got := r.Data(); !got {
		return endpoint.UnknownFromProbe(r, at)
	}
	if r.Unresolved != "" {
		f := endpoint.Fail(r, at, "the name of the object storage does not resolve: %s", r.Unresolved)
		if _, base, _ := strings.Cut(r.Target.Ask.Endpoint, "://"); !strings.HasPrefix(base, r.host()) {
			return f.WithRemedy(checks.Advise("set path_style: true in the configuration, if the bucket has no host name of its own below " + base))
		}
		return f.WithRemedy(checks.RunHere("getent ahosts " + r.host()).Repeatable())
	}
	var faults []string
	var first string
	var fix checks.Remedy
	unseen, keysOnly := len(r.Addresses) == 0, r.keysOnly(seen)
	for _, a := range r.Addresses {
		if keysOnly {
			a.Status = 0
		}
		unseen = unseen || a.Contact == peer.Contact{}
		if fault, remedy := r.fault(a); fault != "" {
			faults = append(faults, a.Address+": "+fault)
			first = cmp.Or(first, fault)
			if len(fix) == 0 {
				fix = remedy
			}
		}
	}
	switch {
	case len(faults) > 0 && len(faults) == len(r.Addresses):
		return endpoint.Fail(r, at, "the object storage cannot be used: %s", first).
			Got("%s", strings.Join(faults, "\n")).WithRemedy(fix)
	case len(faults) > 0:
		return endpoint.Fail(r, at, "%d of the %d addresses of the object storage cannot be used", len(faults), len(r.Addresses)).
			Got("%s", strings.Join(faults, "\n")).Want("every address responds").WithRemedy(fix)
	}
	if proof, words := r.stranger(seen); words != "" {
		return endpoint.Fail(proof, at, "what responds is not the API of an object storage: %s", words).
			Got("%s", words).Want("responses of S3").
			WithRemedy(checks.RunHere("curl -sSi " + r.Target.Ask.Endpoint + "/     # shows what responds there").Repeatable().
				Then(checks.Advise("then set endpoint in the configuration to the address and port of the S3 API, not of a console or a web server")))
	}
	switch {
	case unseen:
		return endpoint.CouldNotCheck(r, at, "%s", cmp.Or(r.ProbeError().String(), "not every address was tried"))
	case plain(r.Target.Ask):
		return endpoint.Warn(r, at, "the object storage is used over plain HTTP: mail crosses the network unencrypted").
			Got("http").Want("https").WithRemedy(checks.Advise("set endpoint: https://" + at + " in the configuration, once the object storage has a certificate"))
	case len(r.Addresses) == 1:
		return endpoint.Pass(r, at, "the object storage responds over TLS; its certificate is valid until %s", r.until())
	}
	return endpoint.Pass(r, at, "the %d addresses of the object storage respond over TLS; the certificate is valid until %s", len(r.Addresses), r.until())
}

// trials are the rounds of requests that the same vantage made behind the endpoint.
func (r reached) trials(seen checks.Observations) iter.Seq[trial] {
	return func(yield func(trial) bool) {
		for s := range rounds.Results(seen) {
			tried, _ := s.Data()
			if s.Vantage == r.Vantage && s.Target.Address == r.Target.Address && !yield(trial{s, tried}) {
				return
			}
		}
	}
}

// stranger says whether a request for a bucket behind the endpoint was answered by
// something else than an object storage, and what proves it.
func (r reached) stranger(seen checks.Observations) (checks.Provenance, string) {
	for t := range r.trials(seen) {
		if words := t.stranger(); words != "" {
			return t.Proof(), words
		}
	}
	return r.Proof(), ""
}

// keysOnly says that every address fails a request without keys, such as the one for /,
// and yet S3 answers those with keys: a proxy may have no server for the others.
func (r reached) keysOnly(seen checks.Observations) bool {
	for t := range r.trials(seen) {
		if slices.ContainsFunc(t.Steps, func(s step) bool { return s.ok() || s.Code != "" && !s.failed() }) {
			return !slices.ContainsFunc(r.Addresses, func(a address) bool { return a.Status < http.StatusInternalServerError })
		}
	}
	return false
}

// until is the day on which the first certificate expires.
func (r reached) until() checks.Amount {
	var until time.Time
	for _, a := range r.Addresses {
		if c := a.Certificate; c != nil && (until.IsZero() || c.Until.Before(until)) {
			until = c.Until
		}
	}
	return checks.Amount(until.UTC().Format(time.DateOnly))
}

// fault says why an address cannot be used, and what helps; empty if it can, and
// if that was not seen.
func (r reached) fault(a address) (fault string, fix checks.Remedy) {
	if a.Certificate != nil {
		if fault, fix := r.untrusted(*a.Certificate); fault != "" {
			return fault, fix
		}
	}
	switch c := a.Contact; {
	case a.OtherScheme && plain(r.Target.Ask):
		return "it speaks TLS, not plain HTTP", checks.Advise("set endpoint: https://" + r.Target.Name + " in the configuration")
	case a.OtherScheme:
		return "it speaks plain HTTP, not TLS", checks.Advise("set endpoint: http://" + r.Target.Name + " in the configuration, or give the object storage a certificate")
	case a.Status >= 500 && !a.Throttled:
		return fmt.Sprintf("it responds with HTTP %d", a.Status), checks.RunHere("curl -sS " + r.Target.Ask.Endpoint + "/     # then check the object storage, and the proxy in front of it").Repeatable()
	case c == peer.Contact{}, c.State == peer.Open:
		return "", nil
	case c.State == peer.Refused:
		return "it " + c.String(), checks.Advise("start the object storage, or the proxy in front of it, or correct the port of endpoint in the configuration")
	case !c.ReachedHost():
		host, port, _ := net.SplitHostPort(a.Address)
		return "it " + c.String(), checks.RunHere("nc -vz " + host + " " + port + "     # then allow it in the firewalls in between").Repeatable()
	}
	return "it " + a.Contact.String(), nil
}

// untrusted says what is wrong with a certificate, and what helps.
func (r reached) untrusted(c peer.Certificate) (fault string, fix checks.Remedy) {
	fault = "its certificate " + c.DescribeFault(r.At, r.host())
	switch c.Fault(r.At) {
	case peer.Expired:
		fix = checks.Advise("renew the certificate of the object storage")
	case peer.NotYetValid:
		fix = checks.RunHere("date -u     # and on the object storage: compare the clocks").Repeatable()
	case peer.NameMismatch:
		fault += ", only for " + cmp.Or(strings.Join(c.Names, ", "), c.Subject)
		fix = checks.Advise("use a name from the certificate as the endpoint, or issue a certificate for " + r.host())
		if r.validWithoutBucket(c) {
			fix = checks.Advise("set path_style: true in the configuration: the certificate is valid for the endpoint, but not with this bucket's name before it")
		}
	case peer.UntrustedCA:
		fault += "; it was issued by " + c.Issuer
		if r.NoCA != "" {
			fault += "; " + r.NoCA
		}
		fix = checks.Advise("set ca_file in the configuration to the certificate of that CA; Carbonio needs the same CA in its own trust store")
	case "":
		return "", nil
	}
	return fault, fix
}

// validWithoutBucket says whether the bucket's name is what the certificate lacks: it has no wildcard,
// or the name has dots, which no wildcard covers.
func (r reached) validWithoutBucket(c peer.Certificate) bool {
	base, virtual := strings.CutPrefix(r.host(), r.Target.Ask.Bucket+".")
	_, domain, _ := strings.Cut(base, ".")
	return virtual && !r.Target.Ask.PathStyle && (slices.Contains(c.Names, base) || slices.Contains(c.Names, "*."+domain))
}

// timed says whether a request from the same vantage was rejected for its time, or
// accepted, and what proves it.
func (r reached) timed(seen checks.Observations) (proof checks.Provenance, refused, accepted bool) {
	for t := range r.trials(seen) {
		refused = len(t.Steps) > 0 && t.Steps[0].Code == skewed
		accepted = slices.ContainsFunc(t.Steps, step.proves)
		if refused || accepted {
			return checks.Combine(r.Proof(), t.Proof()), refused, accepted
		}
	}
	return r.Proof(), false, false
}

func (r reached) judgeClock(seen checks.Observations) checks.Finding {
	at := r.Target.Name
	proof, refused, accepted := r.timed(seen)
	var worst *time.Duration
	for _, a := range r.Addresses {
		if a.Skew != nil && (worst == nil || a.Skew.Abs() > worst.Abs()) {
			worst = a.Skew
		}
	}
	_, got := r.Data()
	switch {
	case worst == nil && refused:
		return clock.Fail(proof, at, "the object storage rejects requests because the clocks are more than 15 minutes apart").
			Got("%s", skewed).Want("less than 15 minutes apart")
	case !got:
		return clock.UnknownFromProbe(r, at)
	case worst == nil:
		return clock.Unknown(r, at, "the object storage did not report its time").CausedBy(endpoint.Ref(at))
	case worst.Abs() >= skewFail && accepted:
		return clock.Warn(proof, at, "the clock of the object storage is %s; it accepts requests all the same, where others reject every one at 15 minutes", offset(*worst)).
			Got("%s", offset(*worst)).Want("the same time")
	case worst.Abs() >= skewFail || refused:
		return clock.Fail(proof, at, "the clock of the object storage is %s: it rejects requests signed here", offset(*worst)).
			Got("%s", offset(*worst)).Want("less than 15 minutes apart")
	case worst.Abs() >= skewWarn:
		return clock.Warn(r, at, "the clock of the object storage is %s; at 15 minutes it rejects every request", offset(*worst)).
			Got("%s", offset(*worst)).Want("the same time")
	}
	return clock.Pass(r, at, "the clock of the object storage agrees with this node's")
}

// offset describes the other clock: "1h0m0s behind this node's". So large an
// offset is not known to the second.
func offset(d time.Duration) checks.Amount {
	d = d.Round(10 * time.Second)
	if d < 0 {
		return checks.Amount(d.Abs().String() + " behind this node's")
	}
	return checks.Amount(d.String() + " ahead of this node's")
}

// judgeMeasurement judges a benchmark by each criterion of s3bench.
func judgeMeasurement(limits s3bench.Limits, s checks.ProbeResult[platform.Bucket, measurement]) []checks.Finding {
	at := s.Target.Name
	m, _ := s.Data()
	var verdicts []s3bench.Verdict
	if m.Result != nil && len(m.Result.Config.Sizes) > 0 {
		verdicts = s3bench.Judge(*m.Result, limits)
	}
	var out []checks.Finding
	for _, c := range []*checks.Check{throughput, ttfb, stability} {
		switch i := slices.IndexFunc(verdicts, func(v s3bench.Verdict) bool { return "s3."+v.Name == c.ID }); {
		case m.Unopened != "":
			out = append(out, c.Skip(s, at, "the bucket was not checked: %s", m.Unopened))
		case m.Locked:
			out = append(out, c.Skip(s, at, "%s", m.Refused))
		case m.Refused != "":
			out = append(out, c.Unknown(s, at, "could not be measured: %s", m.Refused).CausedBy(clock.Ref(s.Target.Address), endpoint.Ref(s.Target.Address)))
		case m.Result == nil:
			out = append(out, c.UnknownFromProbe(s, at))
		case i < 0:
			out = append(out, c.Unknown(s, at, "not measured"))
		default:
			out = append(out, judgeVerdict(c, s, *m.Result, verdicts[i]))
		}
	}
	return out
}

func judgeVerdict(c *checks.Check, s checks.ProbeResult[platform.Bucket, measurement], r s3bench.Result, v s3bench.Verdict) checks.Finding {
	var f checks.Finding
	message := checks.Amount(v.Message) // what was measured, in words
	switch at := s.Target.Name; {
	case v.Verdict == s3bench.OK:
		f = c.Pass(s, at, "%s", message).Got("%s", checks.Amount(v.Seen)).Want("%s", v.Want)
	case v.Verdict == s3bench.Below:
		f = c.Fail(s, at, "%s", message).Got("%s", checks.Amount(v.Seen)).Want("%s", v.Want)
	case r.Stopped != "":
		f = c.Unknown(s, at, "%s: the measurement ended early: %s", message, r.Stopped)
	default:
		f = c.Unknown(s, at, "%s", message)
	}
	switch {
	case v.Value > 0 && c == throughput:
		f = f.WithMeasurement(rate, v.Value*1e6)
	case v.Value > 0 && c == ttfb:
		f = f.WithMeasurement(firstByte, v.Value/1e3)
	}
	var throttled int64
	for _, step := range r.Steps {
		throttled += step.Throttled
	}
	if throttled > 0 {
		f = f.WithEvidence("throttled", "the object storage throttled %d requests", throttled)
	}
	if len(r.Left) > 0 {
		f = f.WithEvidence("left behind", "%s", checks.Amount(strings.Join(r.Left, "\n")))
	}
	return f
}
