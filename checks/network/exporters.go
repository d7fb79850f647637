package network

// Each Prometheus exporter is a package of its own, so its port is needed only on the nodes that have the package.

import (
	"context"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

// An exporter describes the package of a Prometheus exporter.
type exporter struct {
	packageName string
	// isOptional is set if no package depends on this one, and Carbonio's playbook does not install it either.
	isOptional bool
}

// exportersByPort is taken from the packages in zextras/carbonio-prometheus, and from the manual's list of exporters.
var exportersByPort = map[int]exporter{
	9100: {packageName: "carbonio-prometheus-node-exporter"},
	9104: {packageName: "carbonio-prometheus-mysqld-exporter"},
	9107: {packageName: "carbonio-prometheus-consul-exporter"},
	9113: {packageName: "carbonio-prometheus-nginx-exporter"},
	9187: {packageName: "carbonio-prometheus-postgres-exporter"},
	9256: {packageName: "carbonio-prometheus-process-exporter", isOptional: true},
	9330: {packageName: "carbonio-prometheus-openldap-exporter"},
	9810: {packageName: "carbonio-prometheus-clamav-exporter", isOptional: true},
}

// exportersData lists the exporters of a node.
type exportersData struct {
	Packages []string
}

// exportersTargets returns this node if Carbonio is installed on it, and another node collects its metrics.
func exportersTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Self()
	isMonitored := slices.ContainsFunc(scope.Topology.Nodes, func(node platform.Node) bool {
		return node.Name != self.Node && node.Has(platform.ComponentMonitoring)
	})
	if self.Phase != checks.Health || !isMonitored {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

func observeExporters(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (exportersData, error) {
	installed, err := packages.InstalledNames(ctx, host)

	var data exportersData
	for _, port := range slices.Sorted(maps.Keys(exportersByPort)) {
		if name := exportersByPort[port].packageName; slices.Contains(installed, name) {
			data.Packages = append(data.Packages, name)
		}
	}
	return data, err
}

// lacksExporter reports whether the port is that of an exporter whose package the node is known not to have.
func (n *indexedNode) lacksExporter(port transportPort) bool {
	if n.exporters == nil || port.protocol != protocolTCP {
		return false
	}
	exporter, isExporter := exportersByPort[port.number]
	return isExporter && !slices.Contains(n.exporters.Packages, exporter.packageName)
}

// judgeRefusedExporter judges the refused port of an exporter that is or may be installed. It only warns, because
// mail does not need the exporter.
func (p probedPort) judgeRefusedExporter() checks.Finding {
	exporter := exportersByPort[p.number]
	if p.to.exporters == nil && exporter.isOptional {
		return portCheck.Skip(p.basis, p.target,
			"%s (%s) refuses connections, but its package is optional and may not be installed", p.target, p.spec.Purpose)
	}

	advice := checks.Fixf("Start the exporter for port %d, or install it if it is missing.", p.number)
	if p.to.exporters != nil {
		advice = checks.Fixf("Start the exporter from the package %s.", exporter.packageName)
	}
	return portCheck.Warn(p.basis, p.target,
		"%s (%s) is refusing connections, so its metrics cannot be collected", p.target, p.spec.Purpose).
		Got("a refused connection").
		Want("an open port").
		WithRemedy(advice.InspectOn(p.to.Name, "systemctl list-units --all '*exporter*'"))
}
