// Package s3bench benchmarks S3 object storage. It knows nothing about checks: [Run] takes a [Config] and returns
// a [Result]. It writes only through a store.Namespace, and deletes everything that it wrote if the server allows it.
//
// A run is a sequence of steps, which workload.go plans. In each step, a fixed number of threads repeats one kind of
// request (step.go). After a warm-up, the rate is sampled in short windows. The step ends as soon as that rate has
// settled (statistics.go), or when it reaches a limit on time, requests or bytes. In a quick run, it also ends as soon as
// more measuring could not change the verdict (quick.go).
//
// [Judge] compares the read steps with the acceptance limits from the S3 benchmark page of the Carbonio manual.
// A step whose rate has not settled counts only where it is far from a limit (margin.go). gauge.go and conclusion.go
// word the judge's decisions for all reports. The remaining files render a result, compare two results, and combine the
// results of several nodes.
//
// Start reading at run.go.
package s3bench
