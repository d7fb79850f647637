package platform

// A Component is a role that a Carbonio node can have. Its value is the name of the Ansible inventory group.
type Component string

// These are the components for which Carbonio's playbooks have an inventory group.
const (
	ComponentDatabase         Component = "postgresServers"
	ComponentDirectory        Component = "masterDirectoryServers"
	ComponentDirectoryReplica Component = "replicaDirectoryServers"
	ComponentMesh             Component = "serviceDiscoverServers"
	ComponentDBConnector      Component = "dbsConnectorServers"
	ComponentMTA              Component = "mtaServers"
	ComponentProxy            Component = "proxyServers"
	ComponentMailstore        Component = "applicationServers"
	ComponentFiles            Component = "filesServers"
	ComponentDocs             Component = "docsServers"
	ComponentTasks            Component = "taskServers"
	ComponentPreview          Component = "previewServers"
	ComponentVideo            Component = "videoServers"
	ComponentChats            Component = "workStreamServers"
	ComponentMonitoring       Component = "prometheusServers"
	ComponentSyslog           Component = "syslogServer"
	ComponentKafka            Component = "kafka"
	ComponentZooKeeper        Component = "zookeeper_servers"

	// ComponentAny is a wildcard that every node of the platform matches.
	ComponentAny Component = "*"
)

// A ComponentInfo describes a component.
type ComponentInfo struct {
	Component Component

	// Name is the name that the Carbonio manual uses for the component.
	Name string

	// Packages lists the packages that identify the component. A node has it if any of them is installed.
	Packages []string

	// HA is the component's node count in the manual's high-availability table. It is 1 if there is no redundancy.
	HA int

	// Quorum is true if the component needs a majority of its nodes to work, rather than just one.
	Quorum bool

	Sources []Source
}

// Components describes every component, in the order of the example inventory in the Carbonio manual.
var Components = []ComponentInfo{
	{
		Component: ComponentKafka,
		Name:      "Kafka",
		HA:        3,
		Quorum:    true,
		Sources:   []Source{SourceManualHAConfiguration, SourceHAPlaybook.WithDetail("server.properties.j2")},
	},
	{
		Component: ComponentZooKeeper,
		Name:      "ZooKeeper",
		HA:        3,
		Quorum:    true,
		Sources:   []Source{SourceManualHAConfiguration, SourceHAPlaybookZooKeeper.WithDetail("zoo.cfg")},
	},
	{
		Component: ComponentDatabase,
		Name:      "Database",
		Packages:  []string{"carbonio-files-db", "carbonio-mailbox-db"},
		HA:        2,
		Sources:   []Source{SourceManualHAConfiguration, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentDirectory,
		Name:      "Directory Server",
		Packages:  []string{"carbonio-directory-server"},
		HA:        2,
		Sources:   []Source{SourceManualHAConfiguration, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentDirectoryReplica,
		Name:      "Directory Replica",
		HA:        0,
		Sources:   []Source{SourceManualScenarioFullRedundant, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentMesh,
		Name:      "Mesh Server",
		Packages:  []string{"service-discover-server"},
		HA:        3,
		Quorum:    true,
		Sources:   []Source{SourceManualHAInstallation, SourceInstallPlaybook.WithDetail("consul_checks")},
	},
	{
		Component: ComponentDBConnector,
		Name:      "Database Connector",
		HA:        2,
		Sources:   []Source{SourceManualHAConfiguration, SourceHAPlaybook.WithDetail("README")},
	},
	{
		Component: ComponentMTA,
		Name:      "MTA",
		Packages:  []string{"carbonio-mta"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentProxy,
		Name:      "Proxy",
		Packages:  []string{"carbonio-proxy"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentMailstore,
		Name:      "Mailstore & Provisioning",
		Packages:  []string{"carbonio-appserver"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentFiles,
		Name:      "Files",
		Packages:  []string{"carbonio-files"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentDocs,
		Name:      "Docs",
		Packages:  []string{"carbonio-docs-connector"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentTasks,
		Name:      "Tasks",
		Packages:  []string{"carbonio-tasks"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentPreview,
		Name:      "Preview",
		Packages:  []string{"carbonio-preview"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentVideo,
		Name:      "Video Server",
		Packages:  []string{"carbonio-videoserver-advanced"},
		HA:        2,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentChats,
		Name:      "Chats",
		Packages:  []string{"carbonio-ws-collaboration"},
		HA:        2,
		Sources:   []Source{SourceManualHAInstallation, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		Component: ComponentMonitoring,
		Name:      "Monitoring",
		Packages:  []string{"carbonio-prometheus"},
		HA:        1,
		Sources:   []Source{SourceManualScenarioHA, SourceInstallPlaybook.WithDetail("vars")},
	},
	{
		// No package identifies the syslog server. It gets carbonio-pflogsumm, but so does every MTA.
		Component: ComponentSyslog,
		Name:      "Syslog",
		HA:        1,
		Sources:   []Source{SourceManualHAInstallation, SourceInstallPlaybook.WithDetail("vars")},
	},
}

// Info returns the description of c. It returns false if c is not a Carbonio component.
func (c Component) Info() (ComponentInfo, bool) {
	for _, info := range Components {
		if info.Component == c {
			return info, true
		}
	}
	return ComponentInfo{}, false
}

// Title returns the name that the Carbonio manual uses for c, or the name of the inventory group if c is unknown.
func (c Component) Title() string {
	if info, ok := c.Info(); ok {
		return info.Name
	}
	return string(c)
}
