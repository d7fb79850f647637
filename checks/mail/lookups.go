package mail

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	postmap = "/opt/zextras/common/sbin/postmap"
	// domains is the table that every recipient is looked up in. zmmtainit writes the same
	// servers and login into all others.
	domains  = "ldap:/opt/zextras/conf/ldap-vmd.cf"
	noDomain = "carbonio-check.invalid"
	lookUp   = postmap + " -q " + noDomain + " " + domains
)

// A query is how a lookup ended that Postfix made with its own table.
type query struct {
	Failed bool `json:"failed,omitempty"`
}

// observeQuery tells "not found" from an error by the words: postmap exits with 1 for both.
func observeQuery(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (query, error) {
	_, err := host.Zextras(ctx, postmap, "-q", noDomain, domains)
	exit, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case !exited || exit.Code != 1:
	case strings.Contains(exit.Stderr, ": query error"):
		return query{Failed: true}, nil
	case exit.Stderr == "", strings.Contains(exit.Stderr, "postmap: ") && !strings.Contains(exit.Stderr, "fatal: "):
		return query{}, nil
	}
	return query{}, err
}

func judgeQuery(scope checks.Scope, s checks.ProbeResult[checks.NoParams, query]) checks.Finding {
	at := s.Target.Name
	var causes []checks.FindingRef
	for _, n := range scope.Topology.With(platform.Directory) {
		causes = append(causes, checks.DirectoryRef(n.Name), checks.PortRef(n.Name, ldapPort, "tcp"), checks.PingRef(n.Name))
	}
	switch q, got := s.Data(); {
	case !got:
		return lookups.UnknownFromProbe(s, at).CausedBy(causes...)
	case q.Failed:
		return lookups.Fail(s, at, "Postfix on %s cannot query the directory, and accepts no mail without it", at).
			Got("%s: query error", domains).Want("an answer").CausedBy(checks.DirectoryPasswordsRef(at)).CausedBy(causes...).AsOutage()
	}
	return lookups.Pass(s, at, "the directory answers the queries of Postfix")
}
