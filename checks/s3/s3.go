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
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

// Module holds the object storage checks and their judge.
var Module = &checks.Module{
	Name:             "s3",
	Topic:            "S3 storage",
	UserNamesTargets: true,
	Checks:           catalogue,
	Settings: []checks.AnySetting{
		BucketsSetting, BenchmarkSetting, minThroughputSetting, maxTTFBSetting, maxSlowdownUnderLoadSetting,
		maxWriteTimeSetting,
	},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	RemedyScope: checks.RemedyOutsideNode,
}

var catalogue = []*checks.Check{
	endpointCheck, clockSkewCheck, regionCheck, credentialsCheck, bucketCheck, lifecycleCheck,
	operationsCheck, permissionsCheck, integrityCheck, consistencyCheck, writeTimeCheck,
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
		Certain: bucketData.isCertain,
	}
	// sharedBucketProbe waits for the other mailstores' marker objects.
	// Its timeout also covers a few ordinary requests.
	sharedBucketProbe = &checks.Probe[sharedBucketParams, sharedBucketData]{
		Kind:    "shared",
		Timeout: markerWaitTime + 15*time.Second,
		Grace:   cleanupTimeout,
		Targets: sharedBucketTargets,
		Observe: observeSharedBucket,
		Certain: sharedBucketData.isCertain,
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
	benchmarkProbe = &checks.Probe[benchmarkParams, benchmarkData]{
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
	Doc: "The buckets that Carbonio uses or will use. Do not put the keys in the configuration file. Instead, refer to an environment variable, " +
		"or to a file with the key on its first line. carbonio-check writes only under carbonio-check/ in the " +
		"bucket, and deletes its objects afterward. It does not write to a bucket with object lock.",
	Sources: []platform.Source{platform.SourceManualHAObjectStorage, platform.SourceManualCoreModule},
	Check:   validateBuckets,
	Sample: `- endpoint: https://s3.example.com:9000    # only the scheme, hostname and port
  bucket: carbonio-ha                      # the bucket must already exist
  region: eu-south-1                       # default: the region that the server reports
  path_style: true                         # true: endpoint/bucket/key (MinIO); false: bucket.endpoint/key
  ca_file: s3-ca.pem                       # a private CA to trust, in addition to the system CAs
  access_key: {env: S3_ACCESS_KEY}
  secret_key: {file: /root/s3.key}         # chmod 600`,
}

// BenchmarkSetting is the --benchmark flag, which enables a benchmark of each bucket.
var BenchmarkSetting = &checks.Setting[bool]{
	Flag: "benchmark",
	Doc: fmt.Sprintf("Also benchmark each bucket after all other checks. This writes up to %d GiB and deletes it afterward.",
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
	Doc:     "The limit for the average time to first byte when an object is read.",
	Sources: []platform.Source{platform.SourceManualS3Benchmark},
	Within:  checks.Clamped(platform.Duration(time.Microsecond), platform.Duration(time.Minute)),
}

var maxSlowdownUnderLoadSetting = &checks.Setting[float64]{
	Key:     "policy.s3_stability",
	Default: 2,
	Unit:    "times",
	Doc: "The factor by which throughput or time to first byte may get worse with more threads. Carbonio's " +
		"documentation requires both to be stable, but gives no number.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(1.0, 1000.0),
}

var maxWriteTimeSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.s3_write_time",
	Default: platform.Duration(time.Second),
	Unit:    "duration",
	Doc:     "Warn if writing a small object to the object storage usually takes longer than this.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(time.Minute)),
}

// BenchmarkLimits returns the configured limits that a benchmark result must meet.
func BenchmarkLimits(scope checks.Scope) s3bench.Limits {
	return s3bench.Limits{
		Throughput: minThroughputSetting.Value(scope),
		TTFB:       time.Duration(maxTTFBSetting.Value(scope)),
		Stability:  maxSlowdownUnderLoadSetting.Value(scope),
		WriteTime:  time.Duration(maxWriteTimeSetting.Value(scope)),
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
	ID:       "s3.endpoint",
	Title:    "The S3 endpoint is reachable and has a valid TLS certificate",
	Headline: checks.Headline{Problem: "the S3 endpoint is unusable", Repair: "the S3 endpoint works again"},
	Why: "If the mailstore cannot reach the object storage or does not trust its certificate, mail cannot be " +
		"delivered or opened.",
	Manual: "getent ahosts s3.example.com\n" +
		"openssl s_client -connect s3.example.com:9000 -servername s3.example.com </dev/null | openssl x509 -noout -dates -ext subjectAltName\n" +
		"curl -sSI https://s3.example.com:9000/",
	Remedy: checks.Fixf("Check the endpoint in the configuration, and set ca_file if the certificate is from a private CA."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualScenarioHA.WithDetail("reachable from both mailstores"),
		platform.SourcePolicy.WithDetail("TLS"),
	},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{endpointProbe, bucketProbe},
	Wants:      BucketsSetting,
	Limits: []string{
		"Before the installation, a list of names or /etc/hosts does not show which nodes become mailstores. The checks then " +
			"run only if you name them, as in \"fleet s3\", which sends every node the keys. With a list, --bucket names them too.",
		"On Amazon S3, the requests go to the host of the bucket's region. That is another host than the endpoint if you name " +
			"the global endpoint, an older form of the name, or another region than the endpoint's.",
	},
}

var clockSkewCheck = &checks.Check{
	ID:       "s3.clock",
	Title:    "The clocks of this node and the object storage match",
	Headline: checks.Headline{Problem: "the node's and S3's clocks differ", Repair: "the clocks match S3's again"},
	Why: "S3 rejects every request if the clocks are more than 15 minutes apart, so mail cannot be stored or read. " +
		"The error is easy to mistake for a wrong key.",
	Manual: "curl -sSI https://s3.example.com:9000/ | grep -i ^date; date -u",
	Remedy: checks.Fixf("Check this node's clock. If it is correct, fix the object storage's clock.").
		InspectHere("carbonio-check clock"),
	Sources:    []platform.Source{cite.Page(platform.SourceAmazonS3Docs, "ErrorResponses.html", "error RequestTimeTooSkewed")},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{endpointProbe, bucketProbe},
	Wants:      BucketsSetting,
}

var regionCheck = &checks.Check{
	ID:         "s3.region",
	Title:      "The bucket is in the configured region",
	Headline:   checks.Headline{Problem: "the S3 bucket is in another region", Repair: "the S3 region matches now"},
	Why:        "The region is part of each request's signature, so a wrong region makes every request fail.",
	Manual:     "aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-location --bucket carbonio-ha",
	Remedy:     checks.Fixf("Set the bucket's region both in the carbonio-check configuration and in Carbonio's bucket settings."),
	Sources:    []platform.Source{platform.SourceManualCoreModule.WithDetail("region is mandatory for S3")},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var credentialsCheck = &checks.Check{
	ID:       "s3.credentials",
	Title:    "The object storage accepts the access key and the secret key",
	Headline: checks.Headline{Problem: "S3 rejects the access keys", Repair: "S3 accepts the access keys again"},
	Why:      "Without valid keys, Carbonio cannot store or read any message in the bucket.",
	Manual:   "aws --endpoint-url https://s3.example.com:9000 s3 ls s3://carbonio-ha",
	Remedy: checks.Fixf("Create new keys on the object storage, and store them in the files or environment variables that the settings access_key and " +
		"secret_key refer to."),
	Sources:    []platform.Source{platform.SourceManualHAObjectStorage, platform.SourceManualCoreModule},
	Needs:      []*checks.Check{regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var bucketCheck = &checks.Check{
	ID:       checkid.S3Bucket,
	Title:    "The bucket exists, accepts data, and frees the space of deleted mail",
	Headline: checks.Headline{Problem: "an S3 bucket is unfit for mail", Repair: "the S3 bucket is usable now"},
	Why: "Carbonio needs a bucket that accepts new mail and frees the space of deleted mail. Object lock keeps that space in " +
		"use, and so do old versions that no rule deletes. Carbonio does not create the bucket itself.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api head-bucket --bucket carbonio-ha\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-versioning --bucket carbonio-ha\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3api get-object-lock-configuration --bucket carbonio-ha",
	Remedy: checks.Fixf("Create a dedicated bucket, without versioning and object lock."),
	Sources: []platform.Source{
		platform.SourceManualCoreModule.WithDetail("the bucket must exist"),
		platform.SourcePolicy.WithDetail("no bucket rules that affect mail"),
	},
	Needs:      []*checks.Check{credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
	Limits: []string{
		fmt.Sprintf("Versioning is accepted if a lifecycle rule for the whole bucket deletes all old versions within %d days. "+
			"The keys must be allowed to read the lifecycle rules and the object lock setting.", maxOldVersionDays),
	},
}

var lifecycleCheck = &checks.Check{
	ID:       "s3.lifecycle",
	Title:    "No lifecycle rule deletes or archives mail",
	Headline: checks.Headline{Problem: "an S3 lifecycle rule endangers mail", Repair: "S3 rules no longer endanger mail"},
	Why: "A lifecycle rule that expires or archives objects makes mail disappear or become unreadable, and " +
		"Carbonio does not notice. Rules that remove only incomplete uploads or old versions are harmless.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api get-bucket-lifecycle-configuration --bucket carbonio-ha",
	Remedy: checks.Fixf("Remove the bucket's lifecycle rules that delete or archive objects."),
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail("no bucket rules that affect mail"),
		cite.Page(platform.SourceAmazonS3Docs, "API_LifecycleRule.html", "LifecycleRule"),
	},
	Needs:      []*checks.Check{bucketCheck, credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
	Since:      "0.2",
}

var operationsCheck = &checks.Check{
	ID:       "s3.operations",
	Title:    "The object storage supports every request that Carbonio sends",
	Headline: checks.Headline{Problem: "S3 refuses some requests", Repair: "S3 accepts all requests again"},
	Why: "If the object storage or a proxy refuses one type of request, some mail cannot be stored or read. For " +
		"example, large messages are uploaded in parts, and a proxy may limit the size of a part.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3api create-multipart-upload --bucket carbonio-ha --key probe     # then upload-part and abort-multipart-upload",
	Remedy: checks.Fixf("Check whether a proxy in front of the object storage refuses these requests. If the object storage itself refuses them, switch to one that supports them."),
	Sources: []platform.Source{
		platform.SourceManualStorages.WithDetail("the minimal actions"),
		cite.Page(platform.SourceAmazonS3Docs, "API_Operations_Amazon_Simple_Storage_Service.html", "actions"),
	},
	Needs:      []*checks.Check{bucketCheck, credentialsCheck, regionCheck},
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var permissionsCheck = &checks.Check{
	ID:       "s3.permissions",
	Title:    "The access keys have all permissions that Carbonio needs",
	Headline: checks.Headline{Problem: "the S3 keys lack a permission", Repair: "the S3 keys now have all permissions"},
	Why: "A missing permission prevents Carbonio from storing, reading or deleting mail. Some effects appear only later. Without DeleteObject, " +
		"the bucket keeps growing. Without AbortMultipartUpload, incomplete uploads " +
		"are never removed.",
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
	ID:       "s3.integrity",
	Title:    "Objects are read back exactly as written, both in full and in byte ranges",
	Headline: checks.Headline{Problem: "S3 returns corrupted data", Repair: "S3 returns intact data again"},
	Why:      "A gateway or cache that changes objects corrupts mail, and nobody notices until the message is opened.",
	Manual:   "aws --endpoint-url https://s3.example.com:9000 s3 cp s3://carbonio-ha/probe - | sha256sum",
	Remedy: checks.Fixf("Repeat the check without any proxy or cache in front of the object storage. If " +
		"the problem persists, contact the storage vendor."),
	Sources:    []platform.Source{platform.SourcePolicy},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var consistencyCheck = &checks.Check{
	ID:       "s3.consistency",
	Title:    "Writes and deletions are visible immediately",
	Headline: checks.Headline{Problem: "S3 shows changes late", Repair: "S3 shows changes at once again"},
	Why: "If a new object is not visible immediately, users get errors when they open new mail. A common cause is " +
		"a load balancer in front of separate object stores.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe && aws --endpoint-url https://s3.example.com:9000 s3 ls s3://carbonio-ha/probe",
	Remedy: checks.Fixf("Make sure that all servers behind the endpoint share the same storage, with no cache or delayed replication between them."),
	Sources: []platform.Source{
		platform.SourcePolicy,
		cite.Page(cite.S3UserGuide, "Welcome.html#ConsistencyModel", "strong read-after-write consistency"),
	},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
}

var writeTimeMetric = &checks.Metric{
	Name:  "s3_write_seconds",
	Doc:   "The median time to write a small object.",
	Noise: 0.1,
}

var writeTimeCheck = &checks.Check{
	ID:       "s3.writes",
	Title:    "The object storage accepts small objects quickly",
	Headline: checks.Headline{Problem: "writes to S3 are slow", Repair: "writes to S3 are fast again"},
	Why: "Every incoming message is written to the bucket, so slow writes delay delivery and fill the MTA queue. " +
		"The check uses the median of up to four writes, so a single slow write causes no warning.",
	Manual:     "time aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe",
	Remedy:     checks.Fixf("Check the disks, the load and the replication of the object storage, and any proxy in front of it."),
	Sources:    []platform.Source{cite.Settings(maxWriteTimeSetting)},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     bucketProbeList,
	Wants:      BucketsSetting,
	Metrics:    []*checks.Metric{writeTimeMetric},
}

var sharedBucketCheck = &checks.Check{
	ID:       checkid.S3Shared,
	Title:    "All mailstores use the same bucket and see each other's objects",
	Headline: checks.Headline{Problem: "the mailstores do not share a bucket", Repair: "the mailstores now share a bucket"},
	Why:      "If the mailstores use different buckets, users cannot open their mail after a failover.",
	Manual: "aws --endpoint-url https://s3.example.com:9000 s3 cp /etc/hostname s3://carbonio-ha/probe     # on one mailstore\n" +
		"aws --endpoint-url https://s3.example.com:9000 s3 cp s3://carbonio-ha/probe -                 # on the other",
	Remedy: checks.Fixf("Configure the same endpoint and bucket on every mailstore, then check all mailstores together in a fleet " +
		"run."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualScenarioHA.WithDetail("one centralized storage"),
	},
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{sharedBucketProbe},
	Wants:      BucketsSetting,
}

var volumesCheck = &checks.Check{
	ID:       "s3.volumes",
	Title:    "Every primary volume is centralized, and every mailstore uses the bucket",
	Headline: checks.Headline{Problem: "some mail is not on shared S3", Repair: "mail is now on shared S3"},
	Why:      "Mail on a local volume is unavailable while its mailstore is down.",
	Manual: "su - zextras -c 'carbonio powerstore s3Connector list'     # from 26.9\n" +
		"su - zextras -c 'carbonio core listBuckets all'            # before 26.9\n" +
		"su - zextras -c 'carbonio powerstore getAllVolumes'",
	Remedy: checks.Fixf("On every mailstore, add the centralized volume and make it the current volume."),
	Sources: []platform.Source{
		platform.SourceManualHAObjectStorage,
		platform.SourceManualCoreModule,
		platform.SourceManualStorages,
	},
	Phases:     healthPhaseList,
	NeedsNode:  "Carbonio's own buckets",
	Scenarios:  []checks.Scenario{checks.HA},
	Components: mailstoreComponentList,
	Probes:     carbonioProbeList,
}

var carbonioConnectionCheck = &checks.Check{
	ID:       checks.S3CarbonioID,
	Title:    "Carbonio itself can use each of its buckets",
	Headline: checks.Headline{Problem: "Carbonio cannot use an S3 bucket", Repair: "Carbonio can use its S3 buckets again"},
	Why: "If Carbonio cannot use a bucket, it cannot store or read the mail in it. Carbonio's own test writes, " +
		"reads and deletes an object with Carbonio's settings, which may differ from the carbonio-check " +
		"configuration.",
	Manual: "su - zextras -c 'carbonio powerstore s3Connector list'          # from 26.9\n" +
		"su - zextras -c 'carbonio powerstore s3Connector test UUID'     # from 26.9\n" +
		"su - zextras -c 'carbonio core listBuckets all'                 # before 26.9\n" +
		"su - zextras -c 'carbonio core testS3Connection UUID'           # before 26.9: connection ok",
	Remedy: checks.Fixf("Correct the bucket's endpoint and keys in the Admin Panel."),
	Sources: []platform.Source{
		cite.ConnectorTest,
		platform.SourceManualCoreModule,
		platform.SourceManualHAObjectStorage.WithDetail("connection ok"),
	},
	Phases:     healthPhaseList,
	NeedsNode:  "Carbonio's own buckets",
	Components: mailstoreComponentList,
	Probes:     carbonioProbeList,
}

const benchmarkCommand = "carbonio-check s3bench -c " + sampleConfigPath

var slowStorageRemedy = fixSlowStorage(checks.Scope{}, platform.Bucket{})

var readRateMetric = &checks.Metric{
	Name:           "s3_read_bytes_per_second",
	Doc:            "The highest read rate for the largest objects.",
	Noise:          20e6,
	IsHigherBetter: true,
}

var throughputCheck = &checks.Check{
	ID:       checkid.S3Throughput,
	Title:    "Reads from the object storage reach 100 MB/s or more",
	Headline: checks.Headline{Problem: "reads from S3 are slow", Repair: "reads from S3 are fast enough"},
	Why: "If reads are slow, opening and moving mail is slow for all users. According to Carbonio's documentation, " +
		"storage slower than 100 MB/s is suitable only for secondary volumes.",
	Manual: benchmarkCommand,
	Remedy: slowStorageRemedy,
	Sources: []platform.Source{
		platform.SourceManualS3Benchmark.WithDetail("at least 100 MB/s for primary storage"),
		cite.Settings(minThroughputSetting),
	},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     benchmarkProbeList,
	Wants:      BenchmarkSetting,
	Metrics:    []*checks.Metric{readRateMetric},
}

var firstByteMetric = &checks.Metric{
	Name:  "s3_first_byte_seconds",
	Doc:   "The average time to first byte in the slowest benchmark step.",
	Noise: 0.01,
}

var ttfbCheck = &checks.Check{
	ID:       "s3.ttfb",
	Title:    "The first byte arrives in less than 50 ms on average",
	Headline: checks.Headline{Problem: "S3 responds slowly", Repair: "S3 responds fast enough"},
	Why:      "A long time to first byte delays users each time they open a message.",
	Manual:   benchmarkCommand,
	Remedy:   slowStorageRemedy,
	Sources: []platform.Source{
		platform.SourceManualS3Benchmark.WithDetail("average time to first byte below 50 ms"),
		cite.Settings(maxTTFBSetting),
	},
	Needs:      readBackPrerequisites,
	Components: mailstoreComponentList,
	Probes:     benchmarkProbeList,
	Wants:      BenchmarkSetting,
	Metrics:    []*checks.Metric{firstByteMetric},
}

var benchmarkStabilityCheck = &checks.Check{
	ID:       "s3.stability",
	Title:    "Throughput and time to first byte remain stable as the number of threads increases",
	Headline: checks.Headline{Problem: "S3 slows down under load", Repair: "S3 stays fast under load"},
	Why:      "Storage that slows down under parallel reads makes mail slow at peak times.",
	Manual:   benchmarkCommand,
	Remedy:   slowStorageRemedy,
	Sources: []platform.Source{
		platform.SourceManualS3Benchmark.WithDetail("stable with more threads"),
		cite.Settings(maxSlowdownUnderLoadSetting),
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
