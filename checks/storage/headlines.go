package storage

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
)

// usedPercentInHeadline stays below 100, because only an exhausted file system is called full.
func usedPercentInHeadline(freePercent float64) float64 { return min(100-freePercent, 99) }

// withHeadline returns the problem of a file system with a headline that says how little is left.
func (u spaceOrInodeUsage) withHeadline(finding checks.Finding) checks.Finding {
	disk := headline.Disk(finding.Target)
	usedPercent := usedPercentInHeadline(u.freePercent)

	switch {
	case u.check == freeInodesCheck && u.isExhausted:
		return disk.Mark(finding, "is out of inodes", "has free inodes again")
	case u.check == freeInodesCheck:
		return disk.Mark(finding, fmt.Sprintf("uses %.0f%% of its inodes", usedPercent), "has free inodes again")
	case u.isExhausted:
		return disk.Mark(finding, "is full", "has free space again")
	}
	return disk.Mark(finding, fmt.Sprintf("is %.0f%% full", usedPercent), "has free space again")
}

func withReadOnlyHeadline(finding checks.Finding) checks.Finding {
	return headline.Disk(finding.Target).Mark(finding, "is read-only", "is writable again")
}
