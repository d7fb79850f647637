package upgrade

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// A connector is how Carbonio reaches a bucket, without the credentials.
type connector struct {
	Bucket string `json:"bucket"`
	Type   string `json:"type"`
}

func observeStores(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) ([]connector, error) {
	var answer struct {
		Values []struct{ BucketName, StoreType string }
	}
	if err := carbonio.DecodeBuckets(ctx, host, &answer); err != nil {
		return nil, err
	}
	out := []connector{}
	for _, v := range answer.Values {
		out = append(out, connector{checks.TruncateDetail(v.BucketName), checks.TruncateDetail(v.StoreType)})
	}
	if answer.Values == nil || slices.ContainsFunc(out, func(c connector) bool { return c.Type == "" }) {
		return nil, errors.New("the list of buckets has an unknown form, or names no types")
	}
	return out, nil
}

// is takes the admin panel's Custom_S3 for the command line's CustomS3.
func (c connector) is(storeType string) bool {
	return strings.EqualFold(strings.ReplaceAll(c.Type, "_", ""), storeType)
}

// judgeStores judges the connectors, which all mailstores share.
func judgeStores(scope checks.Scope, s checks.ProbeResult[checks.NoParams, []connector]) checks.Finding {
	const target = "S3 connectors"
	var from platform.Release
	if v := scope.Vantage(s.Vantage); v.HasKnownRelease() {
		from = v.Release
	}
	var dropped, left []string
	for _, c := range scope.Upgrade.ChangesSince(from) {
		dropped = append(dropped, c.DroppedStores...)
	}
	seen, got := s.Data()
	for _, c := range seen {
		if slices.ContainsFunc(dropped, c.is) && len(left) < mostNamed {
			left = append(left, c.Bucket+" ("+c.Type+")")
		}
	}
	switch {
	case len(dropped) == 0:
		return stores.Skip(s, target, "no release on the way to %s drops a type of connector", scope.Upgrade)
	case !got:
		return stores.UnknownFromProbe(s, target).CausedBy(checks.UnitRef("carbonio-appserver", s.Vantage))
	case len(left) > 0:
		return stores.Warn(s, target, "for Carbonio %s, %s must be migrated to Standard S3", scope.Upgrade, strings.Join(left, ", "))
	}
	return stores.Pass(s, target, "no connector is of a type that must be migrated")
}
