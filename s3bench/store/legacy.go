package store

import (
	"cmp"
	"maps"
	"regexp"
	"strconv"
	"strings"
)

// earlyForm is that of the keys of carbonio-check 0.1.0. Those of objects that it measured say
// how large they are.
var earlyForm = regexp.MustCompile(`^` + Root + `([0-9a-f]{16})/(?:([1-9][0-9]*)/[1-9][0-9]*|parts/[1-9][0-9]*|probe|upload)$`)

// Why what looks like an early leftover is kept.
const (
	unnamed  = "it looks like an object of carbonio-check 0.1.0, and is removed only if its run is named"
	unproved = "it may be an object of carbonio-check 0.1.0, but its key does not say enough to remove it"
)

// early finds the runs of carbonio-check 0.1.0, and says why their objects are kept. Where
// anything has another form, or another size than its key says, the run is none of them.
func early(all []Leftover) map[string]string {
	runs, others := map[string]string{}, map[string]bool{}
	for _, l := range all {
		run, _, _ := strings.Cut(strings.TrimPrefix(l.Key, Root), "/")
		m := earlyForm.FindStringSubmatch(l.Key)
		switch {
		case m == nil, m[2] != "" && !l.Marker && m[2] != strconv.FormatInt(l.Size, 10):
			others[run] = true
		case m[2] == "":
			runs[run] = unproved
		default:
			runs[run] = cmp.Or(runs[run], unnamed)
		}
	}
	maps.DeleteFunc(runs, func(run, _ string) bool { return others[run] })
	return runs
}
