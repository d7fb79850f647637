package s3

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

type carbonioResult = checks.LocalResult[carbonioData]

// hasConnectorCommands reports whether the mailstore is known to have a release with "powerstore s3Connector".
func hasConnectorCommands(scope checks.Scope, result carbonioResult) bool {
	node := scope.Vantage(result.Vantage)
	return node.HasKnownRelease() && support.HasConnectorCommands(node.Release)
}

// judgeVolumes judges whether every mailstore has a volume in each bucket, and whether this mailstore's primary
// volumes are centralized.
func judgeVolumes(scope checks.Scope, result carbonioResult) []checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()

	switch {
	case !ok:
		return []checks.Finding{volumesCheck.UnknownFromProbe(result, node)}
	case len(mailstoreNames(scope)) < 2:
		return []checks.Finding{volumesCheck.Skip(result, node, "the platform has only one mailstore, so its volumes do not need to be shared")}
	case data.ListErr == "" && len(data.Buckets) == 0:
		listCommand := "core listBuckets all"
		if hasConnectorCommands(scope, result) {
			listCommand = "powerstore s3Connector list"
		}

		finding := volumesCheck.Warn(result, node,
			"Carbonio has no bucket, so mail is stored on local volumes and no mailstore can take over from another").
			Got("no bucket in carbonio %s", listCommand).
			Want("a centralized volume, for high availability")
		return []checks.Finding{finding}
	}
	return append(judgeBucketUsages(scope, result, data), judgePrimaryVolumes(scope, result, data))
}

// judgePrimaryVolumes judges whether one mailstore's primary volumes have Carbonio's flag "centralized".
// Only the volume that is marked as current receives new mail. An older local volume therefore causes only a warning.
// The installation creates such a local volume.
func judgePrimaryVolumes(scope checks.Scope, result carbonioResult, data carbonioData) checks.Finding {
	const want = "only centralized primary volumes"
	node := result.Target.Name

	var centralized, currentLocal, olderLocal, unknown []string
	var destination primaryVolume
	for _, volume := range data.Primaries {
		switch {
		case volume.Centralized == nil:
			unknown = append(unknown, volume.Name)
		case *volume.Centralized:
			centralized = append(centralized, volume.Name)
			destination = volume
		case volume.Current != nil && !*volume.Current:
			olderLocal = append(olderLocal, volume.Name)
		default:
			currentLocal = append(currentLocal, volume.Name)
		}
	}

	switch {
	case data.VolumesErr != "":
		return volumesCheck.Unknown(result, node, "the primary volumes could not be read because %s", errortext.Clause(data.VolumesErr)).
			WithAnswerSample(data.VolumesSample)
	case len(currentLocal) > 0:
		storeType := strings.ToUpper(destination.Store)
		if hasConnectorCommands(scope, result) {
			storeType = "S3"
		}

		var remedy checks.Remedy
		if len(centralized) == 1 {
			remedy = checks.Fixf("Store new mail on the centralized volume %s. Before you do, make sure that the check s3.carbonio passes for its bucket.", destination.Name).
				RunOn(node, "%s", fix.AsZextras("carbonio powerstore doUpdateVolume %s %s current_volume true", storeType, destination.Name))
		}
		return volumesCheck.Fail(result, node, "new mail goes to the non-centralized %s", english.Named("volume", currentLocal)).
			Got("%s", multiline.Join(currentLocal)).
			Want("%s", want).
			WithRemedy(remedy)
	case len(unknown) > 0:
		return volumesCheck.Unknown(result, node,
			"Carbonio does not report whether the %s %s centralized",
			english.Named("volume", unknown), english.ByCount(len(unknown), "is", "are"))

	case len(olderLocal) > 0:
		remedy := checks.Fixf("Move the mail to a centralized volume with Carbonio's doVolumeToVolumeMove operation. " +
			"This operation deletes the local copies and may take hours, so check the backup first.")
		return volumesCheck.Warn(result, node,
			"older mail is still on the non-centralized %s", english.Named("volume", olderLocal)).
			Got("%s", multiline.Join(olderLocal)).
			Want("%s", want).
			WithRemedy(remedy)
	}
	return volumesCheck.Pass(result, node, "all mail is on the centralized %s", english.Named("volume", centralized))
}

// judgeBucketUsages returns a finding for each bucket that holds volumes.
// A bucket without volumes is skipped, because it serves another purpose such as backups.
func judgeBucketUsages(scope checks.Scope, result carbonioResult, data carbonioData) []checks.Finding {
	if reason := cmp.Or(data.ListErr, data.UsagesErr); reason != "" {
		return []checks.Finding{
			volumesCheck.Unknown(result, "buckets", "the buckets could not be listed because %s", errortext.Clause(reason)).
				WithAnswerSample(data.ListSample),
		}
	}

	var findings []checks.Finding
	for _, bucket := range data.Buckets {
		if len(bucket.Usages) > 0 {
			findings = append(findings, judgeBucketUsage(result, bucket, mailstoreNames(scope)))
		}
	}

	if len(findings) == 0 {
		return []checks.Finding{volumesCheck.Fail(result, "buckets", "none of Carbonio's volumes uses a bucket").
			Got("%s without volumes", checks.CountOf(len(data.Buckets), "bucket"))}
	}
	return findings
}

// judgeBucketUsage judges whether each of the mailstores has a volume in the bucket.
func judgeBucketUsage(result carbonioResult, bucket carbonioBucket, mailstores []string) checks.Finding {
	target := bucket.Name + " " + bucket.UUID
	missing := xslices.Filter(mailstores, func(node string) bool {
		return !slices.ContainsFunc(bucket.Usages, func(usage volumeUsage) bool {
			return matchesNodeName(usage.Server, node)
		})
	})
	if len(missing) == 0 {
		return volumesCheck.Pass(result.Proof().AcceptPartial(), target, "bucket %s is used by every mailstore",
			bucket.Name)
	}

	existing := bucket.Usages[0]
	remedy := checks.Fixf("Add the centralized volume %s to each mailstore where it is missing.", existing.Volume)
	for _, node := range missing {
		remedy = remedy.RunOn(node, "%s",
			fix.AsZextras("carbonio powerstore doCreateVolume Centralized %s %s", existing.Server, existing.Volume))
	}

	lines := xslices.Map(bucket.Usages, func(usage volumeUsage) string {
		return "the volume " + usage.Volume + " on " + usage.Server
	})
	return volumesCheck.Fail(result, target, "bucket %s is not used by %s", bucket.Name, english.List(missing)).
		Got("%s", multiline.Join(lines)).
		Want("a volume in the bucket for every mailstore").
		WithRemedy(remedy)
}

// matchesNodeName reports whether name is the node's full or short name, ignoring case.
func matchesNodeName(name, node string) bool {
	short, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(name, node) || strings.EqualFold(name, short)
}

// judgeCarbonioConnectionTests returns a finding for Carbonio's own test of each of its buckets.
func judgeCarbonioConnectionTests(scope checks.Scope, result carbonioResult) []checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()

	switch {
	case !ok:
		return []checks.Finding{carbonioConnectionCheck.UnknownFromProbe(result, node)}
	case data.ListErr != "":
		return []checks.Finding{carbonioConnectionCheck.Unknown(result, node,
			"the buckets could not be listed because %s", errortext.Clause(data.ListErr)).WithAnswerSample(data.ListSample)}
	case len(data.Buckets) == 0:
		return []checks.Finding{carbonioConnectionCheck.Skip(result, node, "Carbonio has no bucket")}
	}
	return xslices.Map(data.Buckets, func(bucket carbonioBucket) checks.Finding {
		return summary.With(judgeCarbonioConnectionTest(scope, result, bucket), bucket.Name)
	})
}

func judgeCarbonioConnectionTest(scope checks.Scope, result carbonioResult, bucket carbonioBucket) checks.Finding {
	target := bucket.Name + " " + bucket.UUID
	test := bucket.Test

	switch {
	case test == nil:
		return carbonioConnectionCheck.Unknown(result, target,
			"the bucket %s with the ID %s was skipped because only the first %d buckets are tested", bucket.Name, bucket.UUID, maxTestedBuckets)
	case test.RunErr != "":
		return carbonioConnectionCheck.Unknown(result, target, "the bucket %s with the ID %s could not be tested because %s",
			bucket.Name, bucket.UUID, errortext.Clause(test.RunErr)).
			WithAnswerSample(test.Sample)
	case !test.OK:
		subcommand := testSubcommand(test.IsConnector || hasConnectorCommands(scope, result))
		remedy := checks.Fixf("Correct the bucket's endpoint and keys in the Admin Panel, then run Carbonio's connection test again.").
			InspectHere("%s", fix.AsZextras("carbonio %s %s", subcommand, bucket.UUID))
		return carbonioConnectionCheck.Fail(result, target,
			"Carbonio's connection test failed for the bucket %s with the ID %s", bucket.Name, bucket.UUID).
			WithEvidence("exit status", "%s", strconv.Itoa(test.Exit)).
			Got("%s", cmp.Or(test.Output, "no output")).
			Want("connection ok").
			WithRemedy(remedy)
	}

	// A successful test is conclusive even if the probe was cut short afterwards.
	return carbonioConnectionCheck.Pass(result.Proof().AcceptPartial(), target,
		"Carbonio can write, read and delete objects in its bucket %s", bucket.Name)
}
