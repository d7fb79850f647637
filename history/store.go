package history

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/safepath"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const (
	// maxStoredRuns is how many of the newest runs stay, whenever they took place.
	maxStoredRuns = 400
	// maxStoredDays is how many days before those runs keep one run each. Days are counted, and not compared with the
	// clock, so that a wrong clock cannot wipe the history.
	maxStoredDays = 400
	// maxStoredTurns is how many of the older runs also stay because a failure began or ended with them. Otherwise a day
	// with a short outage would look healthy. A problem that comes and goes displaces only earlier turns, and no day.
	maxStoredTurns = 100
	// maxStoreBytes limits the total size of the run files.
	maxStoreBytes = 64 << 20
)

const (
	// runFileNameFormat names a run's file by a sequence number, and not by its time, because a clock may be set back.
	runFileNameFormat = "run-%08d.json.gz"
	// tempFilePrefix starts the name of a run's file while it is being written.
	tempFilePrefix = ".unfinished-"
	lockFileName   = "lock"
	// lockHolderPrefix starts the content of the lock file, which describes the process that holds the lock.
	lockHolderPrefix = "process "
)

// A Store is a directory with the files of earlier runs. Only one process at a time can have it open.
type Store struct {
	dir      *safepath.Dir
	lockFile *os.File
}

// ErrBusy is wrapped by the error that [Open] returns if another process has the store open.
var ErrBusy = errors.New("another run is using")

// Open locks and returns the store in dir. It creates the directory if necessary. A read-only store can be opened too.
func Open(dir string) (*Store, error) {
	opened, err := safepath.MakeDir(dir)
	if err != nil {
		return nil, unusableDirError(dir, err)
	}

	lockFile, err := openRegularFile(opened, lockFileName, os.O_RDWR|os.O_CREATE)
	if err != nil {
		if lockFile, _ = openRegularFile(opened, lockFileName, os.O_RDONLY); lockFile == nil {
			opened.Close()
			return nil, unusableDirError(dir, err)
		}
	}

	store := &Store{dir: opened, lockFile: lockFile}
	if err := store.acquireLock(dir); err != nil {
		store.Close()
		return nil, err
	}

	store.removeTempFiles()
	return store, nil
}

// Close releases the store's lock.
func (s *Store) Close() {
	_ = s.lockFile.Close()
	s.dir.Close()
}

// acquireLock locks the lock file of the store in dir.
// It writes a description of this process into the file, which other processes show in their error.
func (s *Store) acquireLock(dir string) error {
	holder, _ := io.ReadAll(io.LimitReader(s.lockFile, 200))
	if err := syscall.Flock(int(s.lockFile.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return fmt.Errorf("%w %s: %s", ErrBusy, dir, cmp.Or(strings.TrimSpace(string(holder)), err.Error()))
	}
	if !s.ownsLockFile(string(holder)) {
		return unusableDirError(dir, errors.New(`its file "lock" has other content, which would be overwritten`))
	}

	hostname, _ := os.Hostname()
	now := time.Now().UTC().Format("2006-01-02 15:04:05 UTC")
	_ = s.lockFile.Truncate(0)
	_, _ = s.lockFile.WriteAt(fmt.Appendf(nil, "%s%d on %s, since %s\n", lockHolderPrefix, os.Getpid(), hostname, now), 0)
	return nil
}

// ownsLockFile reports whether the lock file with the given content is the store's, and not a file of another program.
// A crash can leave zeros in it. Beside stored runs, any other content is damage too, unless the file has a second name.
func (s *Store) ownsLockFile(content string) bool {
	if strings.HasPrefix(content, lockHolderPrefix) || strings.Trim(content, "\x00") == "" {
		return true
	}

	runs, _ := listRunFiles(s.dir)
	stat, err := s.dir.Stat(lockFileName)
	return len(runs) > 0 && err == nil && stat.Nlink == 1
}

// openRegularFile opens a file of the store, and rejects anything but a regular file.
func openRegularFile(dir *safepath.Dir, name string, flags int) (*os.File, error) {
	file, err := dir.OpenFile(name, flags)
	if errors.Is(err, syscall.ELOOP) {
		return nil, fmt.Errorf("%s is a link", dir.Path(name))
	}
	if err != nil {
		return nil, err
	}

	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, cmp.Or(err, fmt.Errorf("%s is not a regular file", dir.Path(name)))
	}
	return file, nil
}

func unusableDirError(dir string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	return fmt.Errorf("cannot store the state in %s: %w (use --state DIR to choose another directory)", dir, err)
}

// removeTempFiles removes the files that were left by a process that was killed while writing.
func (s *Store) removeTempFiles() {
	names, _ := listMatchingFiles(s.dir, tempFilePrefix+"*")
	for _, name := range names {
		_ = s.dir.Remove(name)
	}
}

// listRunFiles returns the names of the run files in dir, the oldest first.
func listRunFiles(dir *safepath.Dir) ([]string, error) {
	return listMatchingFiles(dir, "run-"+strings.Repeat("[0-9]", 8)+".json.gz")
}

// listMatchingFiles returns the sorted names of the files in dir that match a glob.
func listMatchingFiles(dir *safepath.Dir, glob string) ([]string, error) {
	names, err := dir.Names()
	return xslices.Filter(names, func(name string) bool {
		matches, _ := filepath.Match(glob, name)
		return matches
	}), err
}

// LastComparableRun returns the newest stored run that shares a node with the report, or for a remote run its targets.
// Nodes that were renamed since then get their current names in the run's problems.
// The parameter machine identifies this computer as in [Run.Machine], or is "".
//
// It returns the zero Run if the store is empty, and an error if the store has runs of nodes but none is comparable.
// It skips damaged files, and returns a message about each of them.
func (s *Store) LastComparableRun(current report.Report, machine string) (last Run, damaged []string, err error) {
	names, err := listRunFiles(s.dir)
	if err != nil {
		return Run{}, nil, err
	}

	isRemote := slices.Contains(current.VantageNames(), remote.VantageName)
	var foreignNodes []string // the nodes of the newest stored run that shares no node with the report
	for _, name := range slices.Backward(names) {
		run, err := readRunFile(s.dir, name, decodeRunSummary)
		renames := run.detectNodeRenames(current.AllNodeNames(), machine)

		switch {
		case err != nil:
		case run.Simulated != current.Run.Simulated:
			continue
		case run.isRemote() != isRemote, run.Targets != nil && !run.Targets.Match(current.Run.Targets):
			continue
		case !run.sharesNodeWith(current, renames):
			if len(foreignNodes) == 0 {
				foreignNodes = run.Nodes
			}
			continue
		default:
			run, err = readRunFile(s.dir, name, decodeFullRun)
		}

		if isUnknownVersion(err) {
			return Run{}, damaged, err
		}
		if err != nil {
			damaged = append(damaged, err.Error())
			continue
		}

		if run.hasUnknownTargets() {
			return run.narrowTo(current), damaged, nil
		}
		return run.withRenames(renames), damaged, nil
	}

	switch {
	case len(foreignNodes) > 0:
		err = fmt.Errorf("the stored state belongs to %s, not to %s; use --state to give each node a separate directory",
			terminal.SanitizeLine(foreignNodes[0]), current.VantageNames()[0])
	case len(damaged) > 0:
		err = errors.New("none of the earlier runs can be read")
	}
	return Run{}, damaged, err
}

// sharesNodeWith reports whether a node of the run also ran probes for the current report.
// A run without any nodes is comparable with every report.
func (r Run) sharesNodeWith(current report.Report, renames report.NodeRenames) bool {
	return len(r.Nodes) == 0 || slices.ContainsFunc(r.Nodes, func(node string) bool {
		return slices.Contains(current.VantageNames(), renames.Node(node))
	})
}

// detectNodeRenames returns the nodes of the stored run that have a new name in currentNames. The list currentNames
// must start with the nodes that ran probes. If the stored run had a single node, that node is also recognised by its
// machine ID, whatever its new name is. This matters because the check system.hostname may advise renaming a node.
func (r Run) detectNodeRenames(currentNames []string, machine string) report.NodeRenames {
	renames := report.DetectRenames(r.Nodes, currentNames)

	isSameMachine := machine != "" && machine == r.Machine && len(r.Nodes) == 1
	if isSameMachine && !slices.Contains(currentNames, r.Nodes[0]) {
		renames[r.Nodes[0]] = currentNames[0]
	}
	return renames
}

// withRenames returns the run with the current names of its nodes.
func (r Run) withRenames(renames report.NodeRenames) Run {
	for problem := range xslices.Pointers(r.Problems) {
		problem.Result = renames.Result(problem.Result)
		problem.News.Nodes = xslices.Map(problem.News.Nodes, renames.Node)
	}
	for source, nodes := range r.NodeLists {
		r.NodeLists[source] = xslices.Map(nodes, renames.Node)
	}
	return r
}

// Save adds the run to the store atomically, and removes older runs if the store exceeds its limits.
// One run of each day stays longest, and so do the runs with which a failure began or ended.
func (s *Store) Save(run Run) error {
	names, err := s.add(run)
	if err != nil {
		return err
	}

	if names, err = s.pruneByCount(names); err != nil {
		return err
	}
	return s.pruneBySize(names)
}

// Replace adds the run to the store atomically, and then removes the earlier runs. A remote run removes only those with
// its own targets, and no other run removes a remote one.
func (s *Store) Replace(run Run) error {
	names, err := s.add(run)
	if err != nil {
		return err
	}

	return s.removeFiles(xslices.Filter(names[:len(names)-1], func(name string) bool {
		earlier, err := readRunFile(s.dir, name, decodeRunSummary)
		return err != nil || run.supersedes(earlier)
	}))
}

// IsEmpty reports whether the store has no run.
func (s *Store) IsEmpty() bool {
	names, _ := listRunFiles(s.dir)
	return len(names) == 0
}

// TakeRuns moves the runs of a store with newer ones to this store, the oldest first. It drops those that are damaged.
func (s *Store) TakeRuns(newer *Store) error {
	names, err := listRunFiles(newer.dir)
	if err != nil {
		return err
	}

	for _, name := range names {
		if run, err := readRunFile(newer.dir, name, decodeFullRun); err == nil {
			if _, err := s.add(run); err != nil {
				return err
			}
		}
		if err := newer.dir.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

// add writes the run's file, and returns the names of all run files, the oldest first.
func (s *Store) add(run Run) ([]string, error) {
	names, err := listRunFiles(s.dir)
	if err != nil {
		return nil, err
	}

	lastNumber := 0
	if len(names) > 0 {
		_, _ = fmt.Sscanf(names[len(names)-1], runFileNameFormat, &lastNumber)
	}
	name := fmt.Sprintf(runFileNameFormat, lastNumber+1)

	if err := s.writeRunFile(name, run); err != nil {
		return nil, fmt.Errorf("the state could not be written, so the next run will report the same changes again: %w", err)
	}
	return append(names, name), nil
}

// writeRunFile writes the run to a temporary file, and gives that the name once it is safely on disk.
func (s *Store) writeRunFile(name string, run Run) error {
	var compressed bytes.Buffer
	compressor := gzip.NewWriter(&compressed)
	if err := errors.Join(json.NewEncoder(compressor).Encode(run), compressor.Close()); err != nil {
		return err
	}

	tempName := tempFilePrefix + runner.NewID()
	tempFile, err := s.dir.OpenFile(tempName, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return err
	}

	_, err = tempFile.Write(compressed.Bytes())
	err = cmp.Or(err, tempFile.Sync(), tempFile.Close())
	if err == nil {
		err = s.dir.Rename(tempName, name)
	}
	if err != nil {
		_ = s.dir.Remove(tempName)
		return err
	}

	return s.dir.Sync()
}

// pruneByCount applies maxStoredRuns, maxStoredDays and maxStoredTurns to the run files, and returns the names of those
// that stay.
func (s *Store) pruneByCount(names []string) ([]string, error) {
	firstRecent := max(0, len(names)-maxStoredRuns)
	spare := s.listSpareFiles(names[:firstRecent])

	return xslices.Filter(names, func(name string) bool { return !slices.Contains(spare, name) }), s.removeFiles(spare)
}

// pruneBySize removes run files until the rest are within maxStoreBytes: first the spare ones, and then the oldest days.
// It always keeps the newest file.
func (s *Store) pruneBySize(names []string) error {
	var totalBytes int64
	sizes := map[string]int64{}
	for _, name := range names {
		info, err := s.dir.Stat(name)
		if err != nil {
			return err
		}
		sizes[name] = info.Size
		totalBytes += info.Size
	}
	if totalBytes <= maxStoreBytes {
		return nil
	}

	delete(sizes, names[len(names)-1])
	var excess []string
	for _, name := range slices.Concat(s.listSpareFiles(names), names) {
		if size, isRemovable := sizes[name]; isRemovable && totalBytes > maxStoreBytes {
			excess = append(excess, name)
			totalBytes -= size
			delete(sizes, name)
		}
	}
	return s.removeFiles(excess)
}

// listSpareFiles returns the run files that are among neither the days nor the turns to keep, the oldest first.
//
// An unreadable file is spare if it is among the newest few, or older than all runs of a full store. Any other was once
// worth keeping, and a passing fault must not wipe the history.
func (s *Store) listSpareFiles(names []string) []string {
	const newestFew = 5 // Each save adds one, but some may have been killed before they pruned.

	runs, readable, _ := readSummaries(s.dir, names)
	kept := xslices.SortedUnique(slices.Concat(lastOf(findDailyRuns(runs), maxStoredDays), lastOf(findTurns(runs), maxStoredTurns)))
	keptNames := xslices.Map(kept, func(i int) string { return readable[i] })

	return xslices.Filter(names, func(name string) bool {
		if slices.Contains(readable, name) {
			return !slices.Contains(keptNames, name)
		}
		return slices.Contains(lastOf(names, newestFew), name) || len(kept) >= maxStoredDays && name < keptNames[0]
	})
}

func (s *Store) removeFiles(names []string) error {
	for _, name := range names {
		if err := s.dir.Remove(name); err != nil {
			return err
		}
	}
	return nil
}
