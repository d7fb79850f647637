package upgrade

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A store is an S3 connector, which is Carbonio's configuration for one bucket, or a volume.
type store struct {
	// Bucket is set for a connector, and Volume for a volume.
	Bucket string `json:"bucket,omitempty"`
	Volume string `json:"volume,omitempty"`
	Type   string `json:"type"`
}

// observeStores returns the connectors, which all mailstores share, and this mailstore's volumes.
func observeStores(ctx context.Context, host checks.Host) ([]store, error) {
	connectors, err := queryConnectors(ctx, host)
	if err != nil {
		return nil, err
	}

	volumes, err := queryVolumes(ctx, host)
	return append(connectors, volumes...), err
}

func queryConnectors(ctx context.Context, host checks.Host) ([]store, error) {
	var reply struct {
		Values []struct {
			BucketName string
			StoreType  string `json:"storeType" carbonio:"required"`
		} `json:"values" carbonio:"required"`
	}
	if err := carbonio.DecodeBuckets(ctx, host, &reply); err != nil {
		return nil, err
	}

	connectors := []store{}
	for _, bucket := range reply.Values {
		connectors = append(connectors, store{
			Bucket: checks.TruncateErrorDetail(bucket.BucketName),
			Type:   checks.TruncateErrorDetail(bucket.StoreType),
		})
	}
	return connectors, nil
}

// queryVolumes returns the volumes that hold mail. The connectors alone would not show all types, because a volume on
// Swift or OpenIO has no connector (source: "powerstore doCreateVolume" in the CLI reference of Carbonio 26.6).
func queryVolumes(ctx context.Context, host checks.Host) ([]store, error) {
	type volume struct {
		Name      string
		StoreType string `json:"storeType" carbonio:"required"`
	}
	var reply struct {
		Primaries   []volume `json:"primaries" carbonio:"required"`
		Secondaries []volume `json:"secondaries" carbonio:"required"`
	}
	if err := carbonio.RunJSON(ctx, host, &reply, "powerstore", "getAllVolumes"); err != nil {
		return nil, err
	}

	var volumes []store
	for _, listed := range slices.Concat(reply.Primaries, reply.Secondaries) {
		volumes = append(volumes, store{
			Volume: checks.TruncateErrorDetail(listed.Name),
			Type:   checks.TruncateErrorDetail(listed.StoreType),
		})
	}
	return volumes, nil
}

// hasType reports whether the store is of that type. The admin panel's "Custom_S3" equals the command line's "CustomS3".
func (s store) hasType(storeType string) bool {
	return strings.EqualFold(strings.ReplaceAll(s.Type, "_", ""), storeType)
}

// isUnlisted reports whether the store's type is not among those that a release keeps.
func (s store) isUnlisted(change platform.ReleaseChanges) bool {
	return !slices.ContainsFunc(change.KeptStores, s.hasType)
}

// judgeStores returns a failure for the connectors and volumes whose type the upgrade does not keep.
func judgeStores(scope checks.Scope, result checks.LocalResult[[]store]) checks.Finding {
	const target = "S3 connectors"

	changes := storeChanges(scope, scope.Vantage(result.Vantage))
	switch {
	case len(changes) > 0:
	case support.IsBeyondKnown(scope.Upgrade):
		return storesCheck.Skip(result, target, "the S3 connector types of Carbonio %s are not known", scope.Upgrade)
	default:
		return storesCheck.Skip(result, target, "the upgrade to %s does not remove any S3 connector types", scope.Upgrade)
	}

	stores, _ := result.Data() // The connectors prove a problem even if the volumes could not be read.
	unlisted := xslices.Filter(stores, func(candidate store) bool { return slices.ContainsFunc(changes, candidate.isUnlisted) })

	switch {
	case len(unlisted) > 0:
		return storesCheck.Fail(result, target,
			"Carbonio %s does not list the storage type of %s as supported", scope.Upgrade, describeStores(unlisted))
	case !result.Proof().IsComplete():
		return storesCheck.UnknownFromProbe(result, target).
			CausedBy(programs.Mailbox.Ref(result.Vantage), checks.AdvancedRef(result.Vantage))
	}
	return storesCheck.Pass(result, target, "Carbonio %s supports all storage types in use", scope.Upgrade)
}

// describeStores returns the first stores as a phrase, such as "the connector mail (EMC) and the volume old (SWIFT)".
func describeStores(stores []store) string {
	var connectors, volumes []string
	for _, listed := range stores[:min(len(stores), maxListedItems)] {
		if listed.Volume == "" {
			connectors = append(connectors, listed.Bucket+" ("+listed.Type+")")
		} else {
			volumes = append(volumes, listed.Volume+" ("+listed.Type+")")
		}
	}

	var phrases []string
	if len(connectors) > 0 {
		phrases = append(phrases, english.Named("the connector", connectors))
	}
	if len(volumes) > 0 {
		phrases = append(phrases, english.Named("the volume", volumes))
	}
	return english.List(phrases)
}

// storeChanges returns the releases that drop storage types, after the node's installed release and up to the new one.
// If the installed release is unknown, every release up to the new one counts.
func storeChanges(scope checks.Scope, node checks.Vantage) []platform.ReleaseChanges {
	var installed platform.Release
	if node.HasKnownRelease() {
		installed = node.Release
	}

	return xslices.Filter(scope.Upgrade.ChangesSince(installed), func(change platform.ReleaseChanges) bool {
		return len(change.KeptStores) > 0
	})
}
