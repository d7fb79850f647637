package s3

import (
	"cmp"
	"net"
	"net/url"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/s3host"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type bucketTarget = checks.Target[platform.Bucket]

// bucketTargets returns the buckets to probe, which are all configured buckets.
func bucketTargets(scope checks.Scope, _ checks.Host) ([]bucketTarget, error) {
	var targets []bucketTarget
	for _, bucket := range BucketsSetting.Value(scope) {
		targets = append(targets, bucketTarget{Name: bucket.String(), Address: bucketAddress(bucket), Ask: bucket})
	}
	return targets, nil
}

// endpointTargets returns the S3 endpoints to probe. An address that several buckets share is returned only once.
func endpointTargets(scope checks.Scope, host checks.Host) ([]bucketTarget, error) {
	buckets, err := bucketTargets(scope, host)

	var targets []bucketTarget
	for _, target := range buckets {
		target.Name = target.Address
		if !slices.ContainsFunc(targets, func(other bucketTarget) bool { return other.Name == target.Name }) {
			targets = append(targets, target)
		}
	}
	return targets, err
}

// benchmarkTargets returns the configured buckets if a benchmark was requested, and nothing otherwise.
func benchmarkTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[benchmarkParams], error) {
	if !BenchmarkSetting.Value(scope) {
		return nil, nil
	}

	var targets []checks.Target[benchmarkParams]
	for _, bucket := range BucketsSetting.Value(scope) {
		targets = append(targets, checks.Target[benchmarkParams]{
			Name:    bucket.String(),
			Address: bucketAddress(bucket),
			Ask:     benchmarkParams{Bucket: bucket, Limits: BenchmarkLimits(scope)},
		})
	}
	return targets, nil
}

// sharedBucketTargets returns the buckets to probe, each with the names of the mailstores that should share it.
// A node that is no mailstore shares it with nobody. Such a node runs the probe if the user has named the check.
func sharedBucketTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[sharedBucketParams], error) {
	self := scope.Self().Node
	var others []string
	if isMailstore(scope, self) {
		others = xslices.Filter(mailstoreNames(scope), func(name string) bool { return name != self })
	}

	var targets []checks.Target[sharedBucketParams]
	for _, bucket := range BucketsSetting.Value(scope) {
		targets = append(targets, checks.Target[sharedBucketParams]{
			Name:    bucket.String(),
			Address: bucketAddress(bucket),
			Ask:     sharedBucketParams{Bucket: bucket, Self: self, Others: others},
		})
	}
	return targets, nil
}

func mailstoreNames(scope checks.Scope) []string {
	return xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore), func(node platform.Node) string {
		return node.Name
	})
}

func isMailstore(scope checks.Scope, name string) bool {
	node, _ := scope.Topology.Node(name)
	return node.Has(platform.ComponentMailstore)
}

// carbonioTargets returns this node as the one to probe if Carbonio is installed on it, and nothing otherwise.
func carbonioTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	if scope.Self().Phase != checks.Health {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

// bucketAddress returns the "host:port" that receives the bucket's requests.
// With virtual-hosted addressing, the host is the bucket's name followed by the endpoint's name.
func bucketAddress(bucket platform.Bucket) string {
	endpoint, err := url.Parse(bucket.Endpoint)
	if err != nil {
		return bucket.Endpoint
	}

	host := s3host.Of(endpoint.Hostname(), bucket.Bucket, bucket.PathStyle)
	defaultPort := map[string]string{"http": "80", "https": "443"}[endpoint.Scheme]
	return net.JoinHostPort(host, cmp.Or(endpoint.Port(), defaultPort))
}
