// Package s3 checks the S3 object storage that the mailstores share.
//
// Each mailstore runs up to five probes, and each probe has an observe_*.go file and a judge_*.go file:
//
//   - the endpoint probe tests DNS, TCP, TLS and the server's clock, without credentials;
//   - the bucket probe sends each type of request that Carbonio sends, and records each outcome as a step;
//   - the shared probe writes a marker object and reads those of the other mailstores;
//   - the carbonio probe queries the installed Carbonio for its buckets and volumes;
//   - the benchmark probe measures the bucket's speed, if the user requests it.
//
// The probes write only below the prefix carbonio-check/, and delete their objects afterwards.
// Start reading at observe_bucket.go and step.go, on which most checks are based.
package s3

import (
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

// Module holds the object storage checks and their judge.
var Module = &checks.Module{
	Name:   "s3",
	Checks: catalogue,
	Settings: []checks.AnySetting{
		BucketsSetting, BenchmarkSetting, minThroughputSetting, maxTTFBSetting, maxSlowdownUnderLoadSetting,
	},
	Judge:       judge,
	RemedyScope: checks.RemedyOutsideNode,
}

var catalogue = []*checks.Check{
	endpointCheck, clockSkewCheck, regionCheck, credentialsCheck, bucketCheck, lifecycleCheck,
	operationsCheck, permissionsCheck, integrityCheck, consistencyCheck,
	sharedBucketCheck, volumesCheck, carbonioConnectionCheck,
	throughputCheck, ttfbCheck, benchmarkStabilityCheck,
}

// cleanupTimeout is how long a probe may take to delete its objects after its deadline.
// The store package gives up after 30 seconds, and needs a moment more to report the leftover objects.
const cleanupTimeout = 31 * time.Second

var (
	// endpointProbe tests name resolution, TCP, TLS and the server's clock. It needs no credentials.
	endpointProbe = &checks.Probe[platform.Bucket, endpointData]{
		Kind:    "endpoint",
		Targets: endpointTargets,
		Observe: observeEndpoint,
	}
	// bucketProbe sends each type of request that Carbonio sends. Its timeout allows a second for each of
	// about twenty requests on a slow link, one of which carries 5 MiB.
	bucketProbe = &checks.Probe[platform.Bucket, bucketData]{
		Kind:    "bucket",
		Timeout: 30 * time.Second,
		Grace:   cleanupTimeout,
		Targets: bucketTargets,
		Observe: observeBucket,
	}
	// sharedBucketProbe waits for the other mailstores' marker objects.
	// Its timeout also covers a few ordinary requests.
	sharedBucketProbe = &checks.Probe[sharedBucketParams, sharedBucketData]{
		Kind:    "shared",
		Timeout: markerWaitTime + 15*time.Second,
		Grace:   cleanupTimeout,
		Targets: sharedBucketTargets,
		Observe: observeSharedBucket,
	}
	// carbonioProbe queries Carbonio for its buckets and volumes. It is slow because each command starts a JVM.
	carbonioProbe = &checks.Probe[checks.NoParams, carbonioData]{
		Kind:    "carbonio",
		Root:    checks.RootForCarbonioCommands,
		Timeout: 2 * time.Minute,
		Targets: carbonioTargets,
		Observe: observeCarbonio,
	}
	// benchmarkProbe measures the bucket's speed.
	// Its timeout covers 18 measurements of up to 10 seconds each, and the deletion of test objects between them.
	benchmarkProbe = &checks.Probe[platform.Bucket, benchmarkData]{
		Kind:    "benchmark",
		Timeout: 10 * time.Minute,
		Grace:   cleanupTimeout,
		Alone:   true,
		Targets: benchmarkTargets,
		Observe: observeBenchmark,
	}
)

// BucketsSetting lists the buckets that Carbonio uses or will use.
var BucketsSetting = &checks.Setting[[]platform.Bucket]{
	Key: "s3",
	Doc: "Each bucket that Carbonio uses, or will use. The keys themselves are never written here, only where " +
		"they are: in an environment variable, or on the first line of a file. carbonio-check writes only below " +
		"carbonio-check/ in the bucket, and removes what it wrote; it writes nothing to a bucket with object " +
		"lock.",
	Sources: []platform.Source{platform.SourceManualHAObjectStorage, platform.SourceManualCoreModule},
	Check:   validateBuckets,
	Sample: `- endpoint: https://s3.example.com:9000    # scheme, name and port, nothing else
  bucket: carbonio-ha                      # it must exist
  region: eu-south-1                       # if it is left out, the object storage is asked
  path_style: true                         # endpoint/bucket/key, as MinIO wants it; false: bucket.endpoint/key
  ca_file: s3-ca.pem                       # for a CA of your own, in addition to the system's
  access_key: {env: S3_ACCESS_KEY}
  secret_key: {file: /root/s3.key}         # chmod 600`,
}

// BenchmarkSetting is the --benchmark flag, which enables a benchmark of each bucket.
var BenchmarkSetting = &checks.Setting[bool]{
	Flag: "benchmark",
	Doc: fmt.Sprintf("Also benchmark each bucket, after everything else: this writes up to %d GiB, reads at least as much, and deletes it again.",
		s3bench.DefaultMaxBytes>>30),
}

var minThroughputSetting = &checks.Setting[float64]{
	Key:     "policy.s3_throughput_mb",
	Default: 100,
	Unit:    "MB/s",
	Doc:     "The minimum read throughput of the object storage, in MB/s (10^6 bytes).",
	Sources: []platform.Source{platform.SourceManualS3Benchmark},
	Within:  checks.Clamped(0.0, 1e6),
}

var maxTTFBSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.s3_ttfb",
	Default: platform.Duration(50 * time.Millisecond),
	Unit:    "duration",
	Doc:     "The average time to the first byte of an object must be below this.",
	Sources: []platform.Source{platform.SourceManualS3Benchmark},
	Within:  checks.Clamped(platform.Duration(time.Microsecond), platform.Duration(time.Minute)),
}

var maxSlowdownUnderLoadSetting = &checks.Setting[float64]{
	Key:     "policy.s3_stability",
	Default: 2,
	Unit:    "times",
	Doc: "How many times worse throughput or time to first byte may get with more threads: the manual requires " +
		"them to be stable, but gives no number.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(1.0, 1000.0),
}

// BenchmarkLimits returns the configured limits that a benchmark result must meet.
func BenchmarkLimits(scope checks.Scope) s3bench.Limits {
	return s3bench.Limits{
		Throughput: minThroughputSetting.Value(scope),
		TTFB:       time.Duration(maxTTFBSetting.Value(scope)),
		Stability:  maxSlowdownUnderLoadSetting.Value(scope),
	}
}

var (
	healthPhaseList        = []checks.Phase{checks.Health}
	mailstoreComponentList = []platform.Component{platform.ComponentMailstore}

	bucketProbeList    = []checks.AnyProbe{bucketProbe}
	carbonioProbeList  = []checks.AnyProbe{carbonioProbe}
	benchmarkProbeList = []checks.AnyProbe{benchmarkProbe}
)

var endpointCheck = &checks.Check{
	ID:    "s3.endpoint",
	Title: "The object storage is reachable, speaks S3, and has a valid TLS certificate",
	Why: "Every message that is opened or delivered goes through this address; a certificate that the mailstore " +
		"does not trust blocks both.",
	Manual: "getent ahosts s3.example.com\n" +
		"openssl s_client -connect s3.example.com:9000 -servername s3.example.com </dev/null | openssl x509 -noout -dates -ext subjectAltName\n" +
		"curl -sSI https://s3.example.com:9000/",
	Remedy: checks.Fixf("Check endpoint in the configuration; if the certificate is from a CA of your own, set ca_file there too."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualScenarioHA.WithDetail("reachable from both mailstores"),
		platform.SourcePolicy.WithDetail("TLS"),
	},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{endpointProbe, bucketProbe},
	Wants:      BucketsSetting,
}

var clockSkewCheck = &checks.Check{
	ID:    "s3.clock",
	Title: "This node and the object storage agree on the time",
	Why: "A request signed more than fifteen minutes early or late is rejected, whatever the keys: it looks " +
		"like a wrong key, but is not.",
	Manual: "curl -sSI https://s3.example.com:9000/ | grep -i ^date; date -u",
	Remedy: checks.Fixf("Check this node's clock. If it is right, correct the clock of the object storage.").
		RunHere("carbonio-check clock").Repeatable(),
	Sources:    []platform.Source{platform.SourceAmazonS3Docs.WithDetail("error RequestTimeTooSkewed: 15 minutes")},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{endpointProbe, bucketProbe},
	Wants:      BucketsSetting,
}

var regionCheck = &checks.Check{
	ID:         "s3.region",
	Title:      "The bucket is in the configured region",
	Why:        "The region is part of every signature: with the wrong one every request is rejected.",
	Manual:     "aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-location --bucket carbonio-ha",
	Remedy:     checks.Fixf("Use the region of the bucket, in the configuration and in carbonio core doCreateBucket."),
	Sources:    []platform.Source{platform.SourceManualCoreModule.WithDetail("region is mandatory for S3")},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var credentialsCheck = &checks.Check{
	ID:         "s3.credentials",
	Title:      "The object storage accepts the access key and the secret key",
	Why:        "Carbonio uses the same keys for every message.",
	Manual:     "aws --endpoint-url https://s3.example.com:9000 s3 ls s3://carbonio-ha",
	Remedy:     checks.Fixf("Issue new keys on the object storage, and store them where access_key and secret_key point."),
	Sources:    []platform.Source{platform.SourceManualHAObjectStorage, platform.SourceManualCoreModule},
	Needs:      []*checks.Check{regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var bucketCheck = &checks.Check{
	ID:    "s3.bucket",
	Title: "The bucket exists, accepts data, and has no rules that Carbonio does not expect",
	Why: "Carbonio does not create the bucket. Versioning keeps deleted mail and the space it takes, and object " +
		"lock keeps it until its retention ends.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api head-bucket --bucket carbonio-ha\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-versioning --bucket carbonio-ha\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3api get-object-lock-configuration --bucket carbonio-ha",
	Remedy: checks.Fixf("Create a dedicated bucket, without versioning and object lock."),
	Sources: []platform.Source{
		platform.SourceManualCoreModule.WithDetail("the bucket must exist"),
		platform.SourcePolicy.WithDetail("no rules"),
	},
	Needs:      []*checks.Check{credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var lifecycleCheck = &checks.Check{
	ID:    "s3.lifecycle",
	Title: "No lifecycle rule of the bucket deletes or archives mail",
	Why: "A rule that expires objects deletes mail behind Carbonio's back; one that moves them to an archive " +
		"makes mail unreadable until somebody restores it. Rules that only remove uploads that were never " +
		"completed, or old versions, are harmless.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-lifecycle-configuration --bucket carbonio-ha",
	Remedy: checks.Fixf("Remove the lifecycle rules that delete or archive objects from the bucket."),
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail("no rules"),
		platform.SourceAmazonS3Docs.WithDetail("LifecycleRule"),
	},
	Needs:      []*checks.Check{bucketCheck, credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
	Since:      "0.2",
}

var operationsCheck = &checks.Check{
	ID:    "s3.operations",
	Title: "The object storage carries out every request that Carbonio sends",
	Why: "A gateway that lacks one of them, or a proxy that refuses it, loses the mail that needs it: large " +
		"messages are uploaded in parts, and a proxy may limit their size.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api create-multipart-upload --bucket carbonio-ha --key probe     # then upload-part and abort-multipart-upload",
	Remedy: checks.Fixf("Check whether a proxy in front of the object storage refuses these requests; if not, use an object storage that supports them."),
	Sources: []platform.Source{
		platform.SourceManualStorages.WithDetail("the minimal actions"),
		platform.SourceAmazonS3Docs,
	},
	Needs:      []*checks.Check{bucketCheck, credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var permissionsCheck = &checks.Check{
	ID:    "s3.permissions",
	Title: "The keys allow everything that Carbonio does",
	Why: "A missing permission shows only when it is needed: without DeleteObject the bucket grows forever, " +
		"without AbortMultipartUpload half-written mail stays.",
	Manual:     "aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe && aws --endpoint-url https://s3.example.com:9000 s3 rm s3://carbonio-ha/probe",
	Remedy:     checks.Fixf("Allow s3:PutObject, s3:GetObject, s3:DeleteObject, s3:AbortMultipartUpload and s3:ListBucket on the bucket and on bucket/*."),
	Sources:    []platform.Source{platform.SourceManualStorages.WithDetail("the minimal actions")},
	Needs:      []*checks.Check{bucketCheck, credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

// readBackPrerequisites are the checks that must pass before an object can be read back or a benchmark can run.
var readBackPrerequisites = []*checks.Check{permissionsCheck, bucketCheck, credentialsCheck, regionCheck}

var integrityCheck = &checks.Check{
	ID:    "s3.integrity",
	Title: "Objects are read back exactly as written, whole and in ranges",
	Why: "A gateway or cache that alters, truncates or pads objects corrupts mail, and nobody notices until it " +
		"is opened.",
	Manual:     "aws --endpoint-url https://s3.example.com:9000 s3 cp s3://carbonio-ha/probe - | sha256sum",
	Remedy:     checks.Fixf("Bypass the proxies and caches in front of the object storage, and check again; if nothing changes, ask its vendor."),
	Sources:    []platform.Source{platform.SourcePolicy},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var consistencyCheck = &checks.Check{
	ID:    "s3.consistency",
	Title: "Writes and deletions are visible at once",
	Why: "Carbonio reads on one mailstore what another has just written; storage that shows it later causes " +
		"errors for mail that exists.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe && aws --endpoint-url https://s3.example.com:9000 s3 ls s3://carbonio-ha/probe",
	Remedy: checks.Fixf("Disable caches in front of the object storage, and sites that replicate with a delay; ask its vendor for read-after-write consistency."),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceAmazonS3Docs.WithDetail("strong read-after-write consistency"),
	},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var sharedBucketCheck = &checks.Check{
	ID:    "s3.shared",
	Title: "All mailstores use the same bucket, and see what the others wrote",
	Why: "After a failover a mailstore serves from the bucket what the other one stored; if it uses another " +
		"bucket, it has nothing to serve.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe     # on one mailstore\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3 cp s3://carbonio-ha/probe -                 # on the other",
	Remedy: checks.Fixf("Configure the same endpoint and bucket on every mailstore, then check s3.shared on all of them at once, with the verb fleet."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualScenarioHA.WithDetail("one centralised storage"),
	},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{sharedBucketProbe},
	Wants:      BucketsSetting,
}

var volumesCheck = &checks.Check{
	ID:     "s3.volumes",
	Title:  "Every primary volume is centralised, and every mailstore uses the bucket",
	Why:    "Mail on a local volume cannot be served by anybody else while its mailstore is down.",
	Manual: "su - zextras -c 'carbonio core listBuckets all'\nsu - zextras -c 'carbonio powerstore getAllVolumes'",
	Remedy: checks.Fixf("On every mailstore, add the centralised volume (carbonio powerstore doCreateVolume Centralized) and make it the current one (doUpdateVolume)."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualCoreModule,
		platform.SourceManualStorages,
	},
	Phases:     healthPhaseList,
	Scenarios:  []checks.Scenario{checks.HA},
	Components: mailstoreComponentList,
	Probes:     carbonioProbeList,
}

var carbonioConnectionCheck = &checks.Check{
	ID:    checks.S3CarbonioID,
	Title: "Carbonio itself can use each of its buckets",
	Why: "Its own test writes, reads and deletes an object with the settings that Carbonio has, which may " +
		"differ from those given to carbonio-check.",
	Manual: "su - zextras -c 'carbonio core listBuckets all'\n" +
		"su - zextras -c 'carbonio core testS3Connection UUID'     # connection ok",
	Remedy: checks.Fixf("Correct the endpoint and the keys of the bucket with carbonio core doUpdateBucket."),
	Sources: []platform.Source{
		platform.SourceManualCoreModule,
		platform.SourceManualHAObjectStorage.WithDetail("connection ok"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     carbonioProbeList,
}

const benchmarkCommand = "carbonio-check s3bench -c carbonio-check.yaml"

var slowStorageRemedy = checks.Fixf("Repeat the benchmark while nothing else is running.").
	RunHere(benchmarkCommand).
	Then(checks.Fixf("Then examine the network to the object storage (network.path, network.mtu), its disks, and its other users."))

var readRateMetric = &checks.Metric{
	Name: "s3_read_bytes_per_second",
	Doc:  "The fastest settled read of the largest objects.",
}

var throughputCheck = &checks.Check{
	ID:    "s3.throughput",
	Title: "Reads from the object storage reach 100 MB/s or more",
	Why: "Below that, the manual considers the storage fit for secondary volumes only: opening and moving mail " +
		"is slow for everybody.",
	Manual:     benchmarkCommand,
	Remedy:     slowStorageRemedy,
	Sources:    []platform.Source{platform.SourceManualS3Benchmark.WithDetail("at least 100 MB/s for primary storage")},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     benchmarkProbeList,
	Wants:      BenchmarkSetting,
	Metrics:    []*checks.Metric{readRateMetric},
}

var firstByteMetric = &checks.Metric{
	Name: "s3_first_byte_seconds",
	Doc:  "The time to the first byte on average, at worst.",
}

var ttfbCheck = &checks.Check{
	ID:         "s3.ttfb",
	Title:      "The first byte arrives in less than 50 ms on average",
	Why:        "Every message that is opened waits for it.",
	Manual:     benchmarkCommand,
	Remedy:     slowStorageRemedy,
	Sources:    []platform.Source{platform.SourceManualS3Benchmark.WithDetail("average time to first byte below 50 ms")},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     benchmarkProbeList,
	Wants:      BenchmarkSetting,
	Metrics:    []*checks.Metric{firstByteMetric},
}

var benchmarkStabilityCheck = &checks.Check{
	ID:     "s3.stability",
	Title:  "Throughput and time to first byte hold up with more threads",
	Why:    "Storage that slows down with more readers fails in the morning, when everybody arrives.",
	Manual: benchmarkCommand,
	Remedy: slowStorageRemedy,
	Sources: []platform.Source{
		platform.SourceManualS3Benchmark.WithDetail("stable with more threads"),
		platform.SourcePolicy.WithDetail("not more than twice as bad"),
	},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     benchmarkProbeList,
	Wants:      BenchmarkSetting,
}

// validateBuckets returns an error if a configured bucket is invalid or is listed twice.
func validateBuckets(buckets []platform.Bucket) error {
	listed := map[string]bool{}
	for i, bucket := range buckets {
		if err := bucket.Validate(); err != nil {
			return fmt.Errorf("bucket %d: %w", i+1, err)
		}
		if listed[bucket.String()] {
			return fmt.Errorf("bucket %d: %s is listed twice", i+1, bucket)
		}
		listed[bucket.String()] = true
	}
	return nil
}
