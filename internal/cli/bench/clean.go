package bench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/term"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/words/english"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// maxListedObjects limits how many S3 objects a printed list shows by name. Further objects are only counted.
const maxListedObjects = 16

// CleanOptions are the flags of carbonio-check s3bench clean.
type CleanOptions struct {
	Bucket BucketOptions
	// RunID, if set, restricts the cleanup to one benchmark run.
	RunID string
	// AssumeYes removes the objects without asking for confirmation.
	AssumeYes bool
	// Deadline limits the command. Half of it is for listing the objects, and half for removing them.
	Deadline time.Duration
}

// Clean lists the objects that earlier benchmarks left in the bucket, and removes them after confirmation.
// It returns [app.ExitFailed] if objects of a benchmark remain.
func Clean(ctx context.Context, env app.Env, opts CleanOptions) error {
	if opts.Deadline <= 0 {
		return errors.New("--deadline must be positive")
	}

	bucket, loaded, err := selectBucket(env.Suite, opts.Bucket)
	if err != nil {
		return err
	}
	access, err := newBucketAccess(ctx, bucket, loaded, nil)
	if err != nil {
		return err
	}
	client, err := access.open()
	if err != nil {
		return err
	}
	defer client.Close()

	listCtx, cancel := context.WithTimeout(ctx, opts.Deadline/2)
	defer cancel()
	leftovers, listErr := store.ListLeftovers(listCtx, client, opts.RunID)
	isTruncated := errors.Is(listErr, store.ErrListingTruncated)
	if listErr != nil && !isTruncated {
		return listErr
	}

	summary := summarizeLeftovers(leftovers)
	printForeignObjects(env.Stdout, client, summary.foreign)
	printLeftoverRuns(env.Stdout, summary.fromRuns, opts.Bucket.CleanCommand)
	if isTruncated {
		fmt.Fprintln(env.Stdout, listErr)
	}

	if summary.removableCount > 0 {
		if err := removeLeftovers(ctx, env, opts, client, leftovers, summary.removableCount); err != nil {
			return err
		}
	}

	if isTruncated || summary.legacyCount > 0 {
		return app.ExitFailed
	}
	if summary.removableCount == 0 {
		fmt.Fprintln(env.Stdout, "no test objects remain from earlier runs")
	}
	return nil
}

// A leftoverSummary sorts the objects below the benchmark's prefix by their origin.
type leftoverSummary struct {
	// fromRuns are the S3 objects that benchmark runs wrote. They include objects that look like the work of
	// carbonio-check 0.1.0, although their origin is not proven.
	fromRuns []store.Leftover
	// foreign are the objects that no benchmark is known to have written. They are never removed.
	foreign []store.Leftover
	// removableCount is the number of objects that are proven to come from a benchmark.
	removableCount int
	// legacyCount is the number of objects that look as if a benchmark of carbonio-check 0.1.0 wrote them, but are kept
	// because that is not proven.
	legacyCount int
}

func summarizeLeftovers(leftovers []store.Leftover) leftoverSummary {
	var summary leftoverSummary
	for _, object := range leftovers {
		isRemovable := object.Foreign == ""
		if isRemovable {
			summary.removableCount++
		} else if object.Early {
			summary.legacyCount++
		}

		if isRemovable || object.NeedsRunID() {
			summary.fromRuns = append(summary.fromRuns, object)
		} else {
			summary.foreign = append(summary.foreign, object)
		}
	}
	return summary
}

// removeLeftovers asks for confirmation and deletes the removable objects among the leftovers.
func removeLeftovers(
	ctx context.Context, env app.Env, opts CleanOptions,
	client *store.Store, leftovers []store.Leftover, removableCount int,
) error {
	if !opts.AssumeYes && !confirmRemoval(env, removableCount) {
		fmt.Fprintln(env.Stderr, "nothing was removed")
		return app.ExitFailed
	}

	ctx, cancel := context.WithTimeout(ctx, opts.Deadline/2)
	defer cancel()
	remaining, err := store.RemoveLeftovers(ctx, client, leftovers)
	fmt.Fprintf(env.Stdout, "%d removed\n", removableCount-len(remaining))
	if err == nil {
		return nil
	}

	for _, object := range remaining[:min(len(remaining), maxListedObjects)] {
		fmt.Fprintln(env.Stdout, "left:", client.Scrub(object.Key))
	}
	if omitted := len(remaining) - maxListedObjects; omitted > 0 {
		fmt.Fprintf(env.Stdout, "left: and %d more\n", omitted)
	}
	return fmt.Errorf("%s could not be removed: %w", english.Count(len(remaining), "object"), err)
}

// confirmRemoval asks the user whether to remove the objects. It returns false if standard input is not a terminal.
func confirmRemoval(env app.Env, count int) bool {
	stdin, isFile := env.Stdin.(*os.File)
	if !isFile || !term.IsTerminal(int(stdin.Fd())) {
		return false
	}

	fmt.Fprintf(env.Stderr, "Remove %s? This would make a running benchmark fail. [y/N] ", english.Count(count, "object"))
	reply, _ := bufio.NewReader(stdin).ReadString('\n')
	reply = strings.ToLower(strings.TrimSpace(ansi.Strip(reply)))
	return reply == "y" || reply == "yes"
}

// printForeignObjects lists the objects that are kept, each with the reason.
func printForeignObjects(w io.Writer, client *store.Store, objects []store.Leftover) {
	for _, object := range objects[:min(len(objects), maxListedObjects)] {
		fmt.Fprintf(w, "kept: %s: %s\n", client.Scrub(object.Key), object.Foreign)
	}
	if omitted := len(objects) - maxListedObjects; omitted > 0 {
		fmt.Fprintf(w, "kept: and %d more\n", omitted)
	}
}

// printLeftoverRuns prints a summary of each benchmark run that has left objects, in the order of the listing.
func printLeftoverRuns(w io.Writer, objects []store.Leftover, cleanCommand string) {
	var runIDs []string
	objectsByRun := map[string][]store.Leftover{}
	for _, object := range objects {
		if objectsByRun[object.Run] == nil {
			runIDs = append(runIDs, object.Run)
		}
		objectsByRun[object.Run] = append(objectsByRun[object.Run], object)
	}

	for _, runID := range runIDs {
		printRunSummary(w, runID, objectsByRun[runID])
		if objectsByRun[runID][0].NeedsRunID() {
			fmt.Fprintln(w, "  this looks like a run of carbonio-check 0.1.0; to remove it:", cleanCommand, "--run="+runID)
		}
	}
}

func printRunSummary(w io.Writer, runID string, objects []store.Leftover) {
	var totalBytes int64
	var openUploads int
	var lastWritten time.Time
	for _, object := range objects {
		totalBytes += object.Size
		if object.UploadID != "" {
			openUploads++
		}
		if object.Modified.After(lastWritten) {
			lastWritten = object.Modified
		}
	}

	fmt.Fprintf(w, "%s%s/  %s, %s, %s, last written %s\n",
		store.RootPrefix, runID, english.Count(len(objects)-openUploads, "object"), english.Count(openUploads, "open upload"),
		s3bench.FormatSize(totalBytes), lastWritten.UTC().Format("2006-01-02 15:04:05 UTC"))
}
