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
	"carbonio-check/platform"
)

// An s3Connector is Carbonio's configuration for one bucket, without the credentials.
type s3Connector struct {
	Bucket string `json:"bucket"`
	Type   string `json:"type"`
}

func observeS3Connectors(ctx context.Context, host checks.Host) ([]s3Connector, error) {
	var reply struct {
		Values []struct {
			BucketName string
			StoreType  string `json:"storeType" carbonio:"required"`
		} `json:"values" carbonio:"required"`
	}
	if err := carbonio.DecodeBuckets(ctx, host, &reply); err != nil {
		return nil, err
	}

	connectors := []s3Connector{}
	for _, bucket := range reply.Values {
		connectors = append(connectors, s3Connector{
			Bucket: checks.TruncateErrorDetail(bucket.BucketName),
			Type:   checks.TruncateErrorDetail(bucket.StoreType),
		})
	}
	return connectors, nil
}

// hasType reports whether the connector is of that type. The admin panel's "Custom_S3" equals the command line's
// "CustomS3".
func (c s3Connector) hasType(storeType string) bool {
	return strings.EqualFold(strings.ReplaceAll(c.Type, "_", ""), storeType)
}

// judgeS3Connectors returns a warning for the S3 connectors whose type the upgrade drops. All mailstores share the
// connectors.
func judgeS3Connectors(scope checks.Scope, result checks.LocalResult[[]s3Connector]) checks.Finding {
	const target = "S3 connectors"

	droppedTypes := droppedConnectorTypes(scope, scope.Vantage(result.Vantage))
	switch {
	case len(droppedTypes) > 0:
	case support.IsBeyondKnown(scope.Upgrade):
		return s3ConnectorsCheck.Skip(result, target, "the S3 connector types of Carbonio %s are not known", scope.Upgrade)
	default:
		return s3ConnectorsCheck.Skip(result, target,
			"the upgrade to %s does not remove any S3 connector types", scope.Upgrade)
	}

	connectors, hasData := result.Data()
	if !hasData {
		return s3ConnectorsCheck.UnknownFromProbe(result, target).
			CausedBy(programs.Mailbox.Ref(result.Vantage), checks.AdvancedRef(result.Vantage))
	}

	var affected []string
	for _, connector := range connectors {
		if slices.ContainsFunc(droppedTypes, connector.hasType) && len(affected) < maxListedItems {
			affected = append(affected, connector.Bucket+" ("+connector.Type+")")
		}
	}

	if len(affected) > 0 {
		return s3ConnectorsCheck.Warn(result, target,
			"Carbonio %s requires %s to be migrated to Standard S3", scope.Upgrade, english.Named("the connector", affected))
	}
	return s3ConnectorsCheck.Pass(result, target, "no S3 connectors need to be migrated")
}

// droppedConnectorTypes returns the S3 connector types that lose support between the node's installed release and the
// new release. If the installed release is unknown, every release up to the new one counts.
func droppedConnectorTypes(scope checks.Scope, node checks.Vantage) []string {
	var installed platform.Release
	if node.HasKnownRelease() {
		installed = node.Release
	}

	var types []string
	for _, change := range scope.Upgrade.ChangesSince(installed) {
		types = append(types, change.DroppedStores...)
	}
	return types
}
