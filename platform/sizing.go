package platform

// A Profile is the minimum hardware for a node that has any of the profile's components.
// A profile without components applies to a single server.
type Profile struct {
	Name       string      `yaml:"name" json:"name"`
	Components []Component `yaml:"components" json:"components"`
	CPUs       int         `yaml:"cpus" json:"cpus"`
	MemoryGB   float64     `yaml:"memory_gb" json:"memory_gb"`

	// DiskGB is the size of the system disk, not counting the space for mail.
	DiskGB float64 `yaml:"disk_gb" json:"disk_gb"`
}

// DefaultSizingProfiles holds the minimum hardware given in earlier editions of the Carbonio manual.
// The current manual gives no figures, because sizing is now agreed with Zextras. These are the sizes of Advanced; a
// single server of Community Edition needs less.
var DefaultSizingProfiles = []Profile{
	// The single-server figures are from the Carbonio manual's Scenario Single Server (2024-2025).
	{
		Name:       "single server",
		Components: nil,
		CPUs:       8,
		MemoryGB:   24,
		DiskGB:     100,
	},

	// The multi-server figures are from the Carbonio manual's Multi-server installation (November 2023).
	{
		Name:       "core",
		Components: []Component{ComponentDatabase, ComponentDirectory, ComponentMesh, ComponentKafka, ComponentZooKeeper},
		CPUs:       4,
		MemoryGB:   8,
		DiskGB:     30,
	},
	{
		Name:       "MTA and proxy",
		Components: []Component{ComponentMTA, ComponentProxy},
		CPUs:       4,
		MemoryGB:   10,
		DiskGB:     30,
	},
	{
		Name:       "mailstore",
		Components: []Component{ComponentMailstore},
		CPUs:       4,
		MemoryGB:   16,
		DiskGB:     30,
	},
	{
		// Files needs 4 GB of memory to start, and its node at least 6 GB (Carbonio manual 26.6, Requirements).
		Name:       "Files",
		Components: []Component{ComponentFiles},
		CPUs:       4,
		MemoryGB:   6,
		DiskGB:     30,
	},
	{
		Name:       "collaboration",
		Components: []Component{ComponentDocs, ComponentPreview, ComponentTasks, ComponentChats},
		CPUs:       4,
		MemoryGB:   8,
		DiskGB:     30,
	},
	{
		Name:       "video",
		Components: []Component{ComponentVideo},
		CPUs:       4,
		MemoryGB:   8,
		DiskGB:     30,
	},
	{
		Name:       "monitoring",
		Components: []Component{ComponentMonitoring, ComponentSyslog},
		CPUs:       4,
		MemoryGB:   8,
		DiskGB:     30,
	},
}

// SizingProfileFor returns the minimum hardware for a node. For each resource, that is the largest value among the
// profiles that apply to the node. The name of the result lists those profiles.
func SizingProfileFor(profiles []Profile, node Node, topology Topology) Profile {
	var combined Profile
	for _, profile := range profiles {
		if !profile.appliesTo(node, topology) {
			continue
		}

		if combined.Name != "" {
			combined.Name += ", "
		}
		combined.Name += profile.Name
		combined.CPUs = max(combined.CPUs, profile.CPUs)
		combined.MemoryGB = max(combined.MemoryGB, profile.MemoryGB)
		combined.DiskGB = max(combined.DiskGB, profile.DiskGB)
	}
	return combined
}

// appliesTo reports whether the profile sets a minimum for the node.
// On a single-server platform, only the profiles that list no components apply.
func (p Profile) appliesTo(node Node, topology Topology) bool {
	if len(topology.Nodes) == 1 {
		return len(p.Components) == 0
	}
	return node.Has(p.Components...)
}
