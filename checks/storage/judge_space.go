package storage

import (
	"fmt"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
)

// minFreeBytes is the free space below which a file system counts as full. Carbonio's zmcontrol uses this limit.
const minFreeBytes = 100e6

// judgeUsage returns two findings for a file system: one on its free space and one on its free inodes.
func judgeUsage(scope checks.Scope, result filesystemResult, stores []checks.DataStore) []checks.Finding {
	point := result.Target.Name

	usage, hasData := result.Data()
	if !hasData {
		return []checks.Finding{
			freeSpaceCheck.UnknownFromProbe(result, point),
			freeInodesCheck.UnknownFromProbe(result, point),
		}
	}
	if usage.isUnreadable() {
		const unreadable = "%s cannot be read"
		return []checks.Finding{
			freeSpaceCheck.Unknown(result, point, unreadable, point).CausedBy(diskErrorsCheck.Ref(point)),
			freeInodesCheck.Unknown(result, point, unreadable, point).CausedBy(diskErrorsCheck.Ref(point)),
		}
	}
	if usage.Total == 0 {
		const noSize = "%s does not report a size"
		return []checks.Finding{
			freeSpaceCheck.Skip(result, point, noSize, point),
			freeInodesCheck.Skip(result, point, noSize, point),
		}
	}

	return []checks.Finding{judgeFreeSpace(scope, result, usage, stores), judgeFreeInodes(scope, result, usage, stores)}
}

// judgeFreeSpace returns the finding on a file system's free space. A file system fails before it is completely full.
// It explains a store's failures only once that store cannot write, so that it does not hide an unrelated fault.
func judgeFreeSpace(
	scope checks.Scope, result filesystemResult, usage filesystemData, stores []checks.DataStore,
) checks.Finding {
	starved := xslices.Filter(stores, func(store checks.DataStore) bool { return usage.Free < minWritableBytes(store) })

	// A small data disk is not full merely because it is small. /boot needs room for a kernel, whatever its size.
	limit := uint64(minFreeBytes)
	if result.Target.Name != bootDir {
		limit = min(limit, usage.Total/10)
	}

	forecast, isRunningOut := predictFull(scope, result, usage)
	finding := judgeSpaceOrInodes(result, spaceOrInodeUsage{
		check:          freeSpaceCheck,
		name:           "space",
		freePercent:    toPercent(usage.Free, usage.Total),
		minFreePercent: spaceFreeSetting.Value(scope),
		isExhausted:    usage.Free < limit || len(starved) > 0,
		isRunningOut:   isRunningOut,
		starvedStores:  starved,
		free:           checks.Amount(amount.Size(usage.Free).String()),
		summary:        checks.Textf("%s of %s free", amount.Size(usage.Free), amount.Size(usage.Total)),
		listLargest:    listLargestCommand(result.Target.Name),
	})

	if finding.Status == checks.Warn {
		finding.Marks.SetReserve(mark.Reserve{Bytes: usage.Free, IsRunningOut: isRunningOut})
		if isRunningOut {
			finding = withForecast(finding, result.Target.Name, forecast, toPercent(usage.Free, usage.Total), spaceFreeSetting.Value(scope))
		}
	}
	if finding.Status != checks.Pass && slices.Contains(stores, checks.PostgresData) {
		finding = finding.CausedBy(fault.RetainsWAL.On(result.Vantage).Ref())
		finding.Marks.SetDiskBytes(usage.Total)
	}
	if result.Target.Name == bootDir && len(finding.Remedy) > 0 {
		finding = finding.WithRemedy(packages.RemoveOldKernelsRemedy(scope.Vantage(result.Vantage).OS))
	}
	return finding.
		WithMeasurement(freeRatioMetric, float64(usage.Free)/float64(usage.Total)).
		WithMeasurement(freeBytesMetric, float64(usage.Free))
}

func listLargestCommand(point string) shell.Command {
	return shell.Commandf("du -xh --max-depth=3 %s | sort -h | tail -20", point)
}

// predictFull returns the forecast for a file system that is running out of space. Only a run with --changes has one.
func predictFull(scope checks.Scope, result filesystemResult, usage filesystemData) (growth.Forecast, bool) {
	history, _ := growth.Input.Value(scope)
	earlier := history.Samples[growth.Filesystem{Node: result.Vantage, Point: result.Target.Name}]
	return growth.Predict(append(slices.Clip(earlier), growth.Sample{At: history.Now, FreeBytes: float64(usage.Free)}))
}

// withForecast returns the warning on free space with the day on which there will be none.
// It keeps its fingerprint, because the reserve alone decides whether the warning is news again.
func withForecast(warning checks.Finding, point string, forecast growth.Forecast, freePercent, minFreePercent float64) checks.Finding {
	warning.Marks.SetPlainMessage(warning.Message.WithoutAmounts())

	day := forecast.Full.Format(headline.DayLayout)
	problem := "will be full on " + day
	if freePercent < minFreePercent {
		problem = fmt.Sprintf("is %.0f%% full and runs out on %s", usedPercentInHeadline(freePercent), day)
	}
	warning = headline.Disk(point).Mark(warning, problem, "has enough space again")

	warning.Message = checks.Textf("%s has grown by %s a day for a week, and will be full on %s",
		point, amount.Size(forecast.BytesPerDay), checks.Amount(forecast.Full.Format(time.DateOnly)))
	return warning.Want("%s%% free", checks.Amount(fmt.Sprintf("room for %d days, and %g", growth.EndDays, minFreePercent)))
}

func judgeFreeInodes(
	scope checks.Scope, result filesystemResult, usage filesystemData, stores []checks.DataStore,
) checks.Finding {
	if usage.Inodes == 0 {
		point := result.Target.Name
		return freeInodesCheck.Skip(result, point, "%s has no fixed number of inodes", point)
	}

	return judgeSpaceOrInodes(result, spaceOrInodeUsage{
		check:          freeInodesCheck,
		name:           "inodes",
		freePercent:    toPercent(usage.InodesFree, usage.Inodes),
		minFreePercent: inodesFreeSetting.Value(scope),
		isExhausted:    usage.InodesFree == 0,
		starvedStores:  stores,
		free:           "none",
		summary:        checks.Textf("%d of %d inodes free", usage.InodesFree, usage.Inodes),
		listLargest:    shell.Commandf("du -x --inodes --max-depth=3 %s | sort -n | tail -20", result.Target.Name),
	})
}

// A spaceOrInodeUsage describes how much is left of a file system's space or inodes.
type spaceOrInodeUsage struct {
	check          *checks.Check
	name           string
	freePercent    float64
	minFreePercent float64
	isExhausted    bool
	isRunningOut   bool
	free           checks.Amount
	summary        checks.Text
	// starvedStores are the data stores that cannot write if the resource is exhausted.
	starvedStores []checks.DataStore
	// listLargest is the command that lists the directories which use the most.
	listLargest shell.Command
}

// judgeSpaceOrInodes returns a failure if the resource is exhausted.
// It returns a warning if less than the minimum is free, or if the resource is running out.
func judgeSpaceOrInodes(result filesystemResult, resource spaceOrInodeUsage) checks.Finding {
	point := result.Target.Name
	summary := checks.Textf("%s (%.0f%%)", resource.summary, resource.freePercent)

	var finding checks.Finding
	switch {
	case resource.isExhausted:
		finding = resource.check.Fail(result, point, "%s has run out of %s (%s free)", point, resource.name, resource.free).
			WithAliases(dataDiskRefs(resource.starvedStores, result.Vantage)...)
		if point == "/" {
			finding = fault.Starved.On(result.Vantage).Mark(finding)
		}
	case resource.freePercent < resource.minFreePercent, resource.isRunningOut:
		finding = resource.check.Warn(result, point, "%s has only %.1f%% of its %s free, and the minimum is %g%%",
			point, resource.freePercent, resource.name, resource.minFreePercent)
	default:
		return resource.check.Pass(result, point, "%s has %s", point, summary)
	}

	finding = resource.withHeadline(finding)
	usage, _ := result.Data()
	remedy := usage.growRemedy().Then(
		checks.Fixf("Find the directories that use the most %s on %s.", resource.name, point).InspectHere("%s", resource.listLargest),
		checks.Fixf("Then move old dumps and logs elsewhere, or enlarge the disk. Never delete the files of a database, a queue or the store."))
	return finding.
		Got("%s%s", summary, usage.spareSpaceNote()).
		Want("%g%% free", resource.minFreePercent).
		WithRemedy(remedy)
}

func toPercent(part, whole uint64) float64 { return float64(part) / float64(whole) * 100 }
