package mesh

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
)

// withHeadline returns the finding on the instance's failing health checks with a headline that names its program.
// Anybody can register a service, so only Carbonio's are named.
func (i serviceInstance) withHeadline(finding checks.Finding) checks.Finding {
	switch {
	case i.service == "":
		return headline.Mark(finding, "the node is unhealthy in Consul", "the node is healthy in Consul again")
	case i.isDatabase():
		return headline.Mark(finding, "a database fails its health check", "the database is healthy again")
	case i.service == patroniServiceName, strings.HasPrefix(i.service, "carbonio-"):
		return headline.Unit(i.findUnit()).Mark(finding, "fails a health check", "is healthy again")
	}
	return finding
}
