package history

// This file keeps the records of remote runs apart from each other, and from those of a node, in one store.

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

func (r Run) isRemote() bool { return slices.Contains(r.Nodes, remote.VantageName) }

// hasUnknownTargets reports whether the run is a remote one of release 0.8.0, which did not store its targets.
func (r Run) hasUnknownTargets() bool { return r.isRemote() && r.Targets == nil }

// supersedes reports whether nothing needs the earlier record once this run is stored.
func (r Run) supersedes(earlier Run) bool {
	if r.isRemote() != earlier.isRemote() {
		return false
	}
	return r.Targets == nil || r.Targets.Cover(earlier.Targets)
}

// mergeTargets returns the targets of a run that carries on the problems of an earlier one, also of subjects that it lacks.
func mergeTargets(earlier, current remote.Targets) remote.Targets {
	if current == nil {
		return nil
	}

	merged := remote.Targets{}
	maps.Copy(merged, earlier)
	maps.Copy(merged, current)
	return merged
}

// narrowTo returns a run with unknown targets with only those of its problems that belong to the current run. It takes a
// subject's problems if one of them names a server or a bucket of that run. Any other fault must still be there, because
// a pass may be that of another cluster.
func (r Run) narrowTo(current report.Report) Run {
	isOwnSubject := map[string]bool{}
	for _, problem := range r.Problems {
		if targets, isChecked := current.Run.Targets[problem.Subject()]; isChecked && problem.namesAny(targets, current.AllNodeNames()) {
			isOwnSubject[problem.Subject()] = true
		}
	}
	currentKeys := xslices.Map(current.Problems(), report.Result.Key)

	r.Problems = xslices.Filter(r.Problems, func(problem Problem) bool {
		isSameFault := problem.Status != checks.Unknown && slices.Contains(currentKeys, problem.Key())
		return isOwnSubject[problem.Subject()] || isSameFault
	})
	return r
}

// namesAny reports whether the problem is about one of the targets or nodes. Only its words show which servers were silent.
func (p Problem) namesAny(targets, nodes []string) bool {
	if p.Subject() == remote.BucketSubject {
		// The target of a problem is a bucket, as in "mail at s3.example.com", or only its endpoint.
		return slices.ContainsFunc(targets, func(bucket string) bool { return bucket == p.Target || strings.HasSuffix(bucket, " at "+p.Target) })
	}

	text := strings.Join(slices.AppendSeq([]string{p.Target, p.Message}, maps.Values(p.Evidence)), " ")
	names := slices.Concat(nodes, targets, xslices.Map(targets, remote.HostOf))
	return slices.ContainsFunc(strings.Fields(text), func(word string) bool { return slices.Contains(names, strings.Trim(word, "(),.:;")) })
}
