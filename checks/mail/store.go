package mail

// This file tests whether the mailbox can write to its message store and its search index. Neither its health page nor
// its reply to RCPT shows that, and a restore often leaves the files to root.

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/read/procfs"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/x/xslices"
)

const (
	storeDir  = "/opt/zextras/store"
	indexDir  = "/opt/zextras/index"
	storeUser = "zextras"
)

// The mailbox writes each new message to incomingDir, and then links it into the user's directory in mailboxesDir.
// It needs to write to the volume's root only to create these two (Volume.java in carbonio-mailbox).
const (
	incomingDir  = "incoming"
	mailboxesDir = "0"
)

// storeData is what the directories of the primary volume show. It is the zero value if there is no such directory.
type storeData struct {
	Root string `json:"root,omitempty"`
	// IsUnreachable is set if Root is a link that leads nowhere, or lies below a directory that zextras cannot enter.
	IsUnreachable bool `json:"is_unreachable,omitempty"`
	// Closed holds the directories in or below which zextras cannot write.
	Closed []permissions.Target `json:"closed,omitempty"`
	// IsPartlyClosed is set if that affects only some mailboxes.
	IsPartlyClosed bool `json:"is_partly_closed,omitempty"`
	// ReadOnlyMount is the mount point of a read-only file system that holds one of the closed directories.
	ReadOnlyMount string `json:"read_only_mount,omitempty"`
	// ClosedIndex is like Closed for the search index.
	ClosedIndex []permissions.Target `json:",omitempty"`
}

func (d storeData) isWritable() bool { return d.Root != "" && !d.IsUnreachable && len(d.Closed) == 0 }

func observeStore(ctx context.Context, host checks.Host, _ targetWithoutParams) (storeData, error) {
	data, err := examinePrimaryVolume(ctx, host)
	if exists, _ := host.Exists(indexDir); err != nil || !exists {
		return data, err
	}

	index, err := examineVolume(ctx, host, indexDir, mailboxesDir)
	if index.ReadOnlyMount == "" { // No change of the owner would help there.
		data.ClosedIndex = index.Closed
	}
	return data, err
}

func examinePrimaryVolume(ctx context.Context, host checks.Host) (storeData, error) {
	data, err := examineVolume(ctx, host, storeDir, incomingDir, mailboxesDir)
	if err != nil || data.isWritable() || carbonio.InstalledEdition(host) != checks.EditionAdvanced {
		return data, err
	}

	// Advanced often keeps its mail elsewhere. The query starts a JVM, so it is made only before an alarm.
	root, err := findPrimaryVolume(ctx, host)
	switch {
	case errors.Is(err, confine.ErrLeftOut):
		return storeData{}, err
	case err != nil || root == storeDir:
		return data, nil // A mailbox with a closed store may be down, so the default volume is assumed.
	case root == "":
		return storeData{}, nil
	}
	return examineVolume(ctx, host, root, incomingDir, mailboxesDir)
}

// findPrimaryVolume returns the directory of the current primary volume of Carbonio Advanced, or "" if it is a bucket.
func findPrimaryVolume(ctx context.Context, host checks.Host) (string, error) {
	var volumes struct {
		Primaries []struct {
			IsCurrent bool
			Path      string
		}
	}
	if err := carbonio.RunJSON(ctx, host, &volumes, "powerstore", "getAllVolumes"); err != nil {
		return "", err
	}

	for _, volume := range volumes.Primaries {
		switch {
		case volume.IsCurrent && path.IsAbs(volume.Path):
			return path.Clean(volume.Path), nil
		case volume.IsCurrent:
			return "", nil
		}
	}
	return storeDir, nil
}

func examineVolume(ctx context.Context, host checks.Host, root string, names ...string) (storeData, error) {
	dirs := xslices.Map(names, func(name string) string { return path.Join(root, name) })

	isOpen, err := testDirs(ctx, host, append([]string{root}, dirs...)...)
	if err != nil {
		return storeData{}, err
	}
	if len(isOpen) == 0 {
		if _, err := fs.Lstat(host.Files, root[1:]); errors.Is(err, fs.ErrNotExist) {
			return storeData{}, nil
		}
		return storeData{Root: root, IsUnreachable: true}, nil
	}

	data := storeData{Root: root}
	for _, dir := range dirs {
		if _, exists := isOpen[dir]; !exists {
			dir = root
		}
		data.addIfClosed(host, dir, isOpen)
	}
	return data, nil
}

// addIfClosed records a directory if zextras cannot write to it, or to one of the users' directories in it.
func (d *storeData) addIfClosed(host checks.Host, dir string, isOpen map[string]bool) {
	var users []string
	for name := range isOpen {
		base := path.Base(name)
		if path.Dir(name) == dir && path.Base(dir) == mailboxesDir && base != "lost+found" && base[0] != '.' {
			users = append(users, name)
		}
	}

	closed := xslices.Filter(append(users, dir), func(name string) bool { return !isOpen[name] })
	if len(closed) == 0 {
		return
	}

	target := permissions.Observe(host.Files, dir).Or(dir)
	if point := findReadOnlyMount(host, procfs.InitMountTable, target.Path); point != "" {
		d.ReadOnlyMount = point
	} else if findReadOnlyMount(host, procfs.OwnMountTable, target.Path) != "" {
		// Only our own sandbox has made it read-only, as carbonio-check.service does with /home. So the modes must decide.
		closed = findDirsClosedTo(host, storeUser, closed)
	}
	if len(closed) == 0 || slices.Contains(d.Closed, target) {
		return
	}

	closedUsers := len(slices.DeleteFunc(closed, func(name string) bool { return name == dir }))
	d.IsPartlyClosed = len(d.Closed) == 0 && closedUsers < len(users)
	d.Closed = append(d.Closed, target)
}

// testDirs reports whether zextras can create files in each of the directories that exist, and in their subdirectories.
// It asks the kernel as that user, because modes show neither access control lists nor the rules of a file server.
func testDirs(ctx context.Context, host checks.Host, dirs ...string) (isOpen map[string]bool, err error) {
	output, err := host.Zextras(ctx, "find", slices.Concat([]string{"-L"}, dirs, []string{
		"-maxdepth", "1", "-type", "d", "(", "-writable", "-executable", "-printf", `+%p\0`, "-o", "-printf", `-%p\0`, ")",
	})...)

	// find fails if one of the directories is missing or closed, and still lists the others.
	exit, hasFailed := errors.AsType[*checks.ExitError](err)
	isExpected := hasFailed && (strings.Contains(exit.Stderr, "No such file") || strings.Contains(exit.Stderr, "Permission denied"))
	if err != nil && !isExpected {
		return nil, err
	}
	return parseTestedDirs(output), nil
}

// parseTestedDirs parses a list of paths, each of which follows a plus or a minus sign and ends with a zero byte.
func parseTestedDirs(output string) (isOpen map[string]bool) {
	isOpen = map[string]bool{}
	for entry := range strings.SplitSeq(output, "\x00") {
		if len(entry) > 1 {
			isOpen[entry[1:]] = entry[0] == '+'
		}
	}
	return isOpen
}

// findReadOnlyMount returns the mount point that holds a directory if the mount table has it as read-only, or else "".
func findReadOnlyMount(host checks.Host, mountTable, dir string) string {
	table, _ := host.ReadFile(mountTable) // storage.errors reports a table that cannot be read.

	var holder procfs.Mount
	for _, mount := range procfs.ParseMounts(table) {
		if strings.HasPrefix(dir+"/", strings.TrimSuffix(mount.Point, "/")+"/") && len(mount.Point) >= len(holder.Point) {
			holder = mount
		}
	}

	options := slices.Concat(holder.Options, holder.FilesystemOptions)
	if slices.Contains(options, "ro") || slices.Contains(options, "emergency_ro") {
		return holder.Point
	}
	return ""
}

// storeChange is the sign that somebody has repaired the message store.
type storeChange struct {
	// Changed is when the owner or the mode of one of its directories was last set.
	Changed time.Time `json:"changed,omitzero"`
}

func findStoreChange(host checks.Host) storeChange {
	var last storeChange
	for _, dir := range []string{".", incomingDir, mailboxesDir} {
		info, err := fs.Stat(host.Files, path.Join(storeDir[1:], dir))
		if err != nil {
			continue
		}

		// A new file in the directory changes both times, and chown only the status.
		if changed := statusChangeTime(info); changed.After(info.ModTime()) && changed.After(last.Changed) {
			last.Changed = changed.UTC()
		}
	}
	return last
}

// storeTarget returns the target of the finding on a mailstore's message store.
func storeTarget(node string) string { return checks.ServiceTarget("message store", node) }

// judgeStore returns a finding on whether the mailbox can write new messages.
func judgeStore(result checks.LocalResult[storeData]) checks.Finding {
	node := result.Target.Name
	target := storeTarget(node)
	data, ok := result.Data()

	const consequence = "so no mail is delivered there and webmail cannot send"
	closed := strings.Join(xslices.Map(data.Closed, func(dir permissions.Target) string { return dir.Path }), " and ")

	var finding checks.Finding
	switch {
	case !ok:
		return mailstoreCheck.UnknownFromProbe(result, target).CausedBy(checks.DataDiskRef(checks.MailboxData, node))
	case len(data.ClosedIndex) > 0 && (data.Root == "" || data.isWritable()):
		finding = mailstoreCheck.Warn(result, target, "the user zextras cannot write to all of %s on %s, so searches miss new mail", indexDir, node).
			WithRemedy(giveToStoreUser(data.ClosedIndex).Remedy(checks.Fixf("Make the user zextras the owner of the search index.")))
		return headline.Mark(finding, "the search index is not writable", "the search index is writable again")
	case data.Root == "":
		return mailstoreCheck.Skip(result, target, "the primary volume is not in %s", storeDir)
	case data.isWritable():
		return mailstoreCheck.Pass(result, target, "the user zextras can write to %s", data.Root)
	case data.IsUnreachable:
		finding = mailstoreCheck.Fail(result, target, "the user zextras cannot reach %s on %s, %s", data.Root, node, consequence).
			WithRemedy(checks.Fixf("Mount the disk to which this path leads, or let the user zextras enter each directory on it.").
				InspectHere("namei -l %s", data.Root))
	case data.ReadOnlyMount != "":
		finding = mailstoreCheck.Fail(result, target, "the message store on %s is mounted read-only, %s", node, consequence).
			WithRemedy(checks.Fixf("Look for a disk error in the kernel log. If there is none, mount %s read-write.", data.ReadOnlyMount).
				InspectHere("findmnt %s\njournalctl -k -p err -n 20", data.ReadOnlyMount))
		finding = headline.Mark(finding, "the message store is mounted read-only", "the message store is writable again")
	case data.IsPartlyClosed:
		return mailstoreCheck.Fail(result, target, "the user zextras cannot write to some mailboxes in %s on %s", closed, node).
			WithRemedy(closedStoreRemedy(data)).
			Shows(incomingMail.degraded("some mailboxes cannot be written")...)
	default:
		finding = mailstoreCheck.Fail(result, target, "the user zextras cannot write to %s on %s, %s", closed, node, consequence).
			WithRemedy(closedStoreRemedy(data))
		finding = headline.Mark(finding, "the message store is not writable", "the message store is writable again")
	}

	const evidence = "the mailbox cannot save messages"
	return finding.CausedBy(checks.DataDiskRef(checks.MailboxData, node)).
		Shows(deliveryBrokenAt(node, evidence)).
		Shows(webmailCannotSend(node, evidence+", so webmail cannot send")...)
}

func closedStoreRemedy(data storeData) checks.Remedy {
	closed := "the store"
	if len(data.ClosedIndex) > 0 {
		closed = "the store and of the search index"
	}

	return giveToStoreUser(slices.Concat(data.Closed, data.ClosedIndex)).
		Remedy(checks.Fixf("Check that the message store's disk is mounted, and then make the user zextras the owner of %s. "+
			"For NFS, change the owner on the file server. Postfix then retries the deferred mail.", closed))
}

func giveToStoreUser(dirs []permissions.Target) permissions.Change {
	return permissions.Change{Targets: dirs, Owner: storeUser, Group: storeUser, Mode: "u+rwX", IsRecursive: true}
}
