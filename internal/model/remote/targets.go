package remote

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// BucketSubject is the subject that checks buckets.
const BucketSubject = "s3"

// Targets lists, by subject, the servers or buckets that the user has pointed a remote run at. All remote runs have the
// same probing node, so only their targets tell them apart. The state of --changes stores them.
type Targets map[string][]string

// ListTargets returns the targets of a remote run of the requested subjects and checks. typedServers is the value of
// --servers, if that is known. It is preferred to the members, which vary with the cluster's health and may lack a typed name.
func ListTargets(scope checks.Scope, requested []string, typedServers string) Targets {
	subjects := xslices.Map(requested, checkid.SubjectOf)

	targets := Targets{}
	if slices.Contains(subjects, BucketSubject) {
		buckets, _ := scope.Settings[BucketSubject].([]platform.Bucket)
		targets[BucketSubject] = xslices.Map(buckets, platform.Bucket.String)
	}

	for _, cluster := range Clusters {
		if !slices.Contains(subjects, cluster.Subject) {
			continue
		}

		servers, err := ParseServers(cluster, typedServers)
		if err != nil {
			servers.List = xslices.Map(cluster.Members(scope.Topology), func(node platform.Node) Server {
				return Server{Host: HostOf(node.Name), Port: cluster.PortOn(node)}
			})
		}
		targets[cluster.Subject] = xslices.Map(servers.List, Server.String)
	}
	return targets
}

// Match reports whether two runs are about the same things: they have a subject in common, and a common target for each
// such subject. So a cluster stays the same when it gains or loses a member.
func (t Targets) Match(other Targets) bool {
	hasCommonSubject := false
	for subject, own := range t {
		others, isCommon := other[subject]
		if !isCommon {
			continue
		}
		hasCommonSubject = true

		isShared := func(target string) bool { return slices.Contains(others, target) }
		if len(own)+len(others) > 0 && !slices.ContainsFunc(own, isShared) {
			return false
		}
	}
	return hasCommonSubject
}

// Cover reports whether the targets match the others, and have all their subjects.
func (t Targets) Cover(other Targets) bool {
	for subject := range other {
		if _, isCovered := t[subject]; !isCovered {
			return false
		}
	}
	return t.Match(other)
}
