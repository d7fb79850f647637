package storage

import (
	"context"
	"fmt"
	"strings"

	"carbonio-check/checks"
)

// A filesystem is how full one is, and how much it could grow.
type filesystem struct {
	checks.DiskUsage
	// Volume is the name of its logical volume, of LVM, where the volume group has room: Spare,
	// in bytes.
	Volume string `json:"volume,omitempty"`
	Spare  uint64 `json:"spare,omitempty"`
}

func observeFilesystem(ctx context.Context, host checks.Host, t checks.Target[disk]) (filesystem, error) {
	usage, err := host.Machine.Usage(ctx, t.Name)
	f := filesystem{DiskUsage: usage}
	if err == nil {
		f.Volume, f.Spare = spare(host, t.Ask.Device)
	}
	return f, err
}

// leastSpare is worth a word, in bytes: less is the rest of a division.
const leastSpare = gb

// spare is the logical volume of a device, and how much of the disks below it no volume has
// taken. vgs(8) tells only root, /sys everybody: of a disk that the volume is not on yet, it does
// not know that it belongs to the group.
func spare(host checks.Host, device string) (volume string, left uint64) {
	const lvm = "LVM-"
	dir := "sys/dev/block/" + device
	id, _ := host.ReadFile(dir + "/dm/uuid") // none: it is no such device
	disks, _ := host.Glob(dir + "/slaves/*")
	if !strings.HasPrefix(id, lvm) {
		return "", 0
	}
	for _, disk := range disks {
		if id, _ := host.ReadFile(disk + "/dm/uuid"); strings.HasPrefix(id, lvm) { // a thin volume, or a snapshot: its pool is another matter
			return "", 0
		}
		taken := 0
		volumes, _ := host.Glob(disk + "/holders/*")
		for _, v := range volumes {
			taken += number(host, v+"/size")
		}
		const sector = 512
		left += uint64(max(0, number(host, disk+"/size")-taken)) * sector
	}
	if left < leastSpare {
		return "", 0
	}
	name, _ := host.ReadFile(dir + "/dm/name")
	return strings.TrimSpace(name), left
}

// room says how much the file system could grow, and grow how; they are empty where it cannot.
func (f filesystem) room() checks.Text {
	if f.Spare == 0 {
		return checks.Text{}
	}
	return checks.Textf("; its volume group has %s left", amount(f.Spare))
}

func (f filesystem) grow() string {
	if !checks.IsShellSafe(f.Volume) {
		return ""
	}
	return "lvextend --resizefs --extents +100%FREE /dev/mapper/" + f.Volume
}

// carve makes /opt of what the volume group of the system has left, before anything is stored
// there.
func (p place) carve() string {
	// A hyphen within the name of the group or the volume is doubled: ubuntu--vg-ubuntu--lv.
	group, _, _ := strings.Cut(strings.ReplaceAll(p.root.Volume, "--", "\x00"), "-")
	group = strings.ReplaceAll(group, "\x00", "-")
	if !p.mailstore || p.installed || p.Opt.Device != p.Root.Device || !checks.IsShellSafe(group) {
		return ""
	}
	return fmt.Sprintf("lvcreate --extents 100%%FREE --name opt %s &&     # the %s that its volume group has left\n"+
		"mkfs.ext4 /dev/%[1]s/opt &&\necho '/dev/%[1]s/opt /opt ext4 defaults 0 2' >> /etc/fstab &&\n"+
		"systemctl daemon-reload && mount /opt      # before anything is installed below /opt", group, amount(p.root.Spare))
}
