package services

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
)

// packagesData lists the Carbonio packages that are installed on a node.
type packagesData struct {
	Packages []packages.Package `json:"packages"`
}

// observePackages returns the Carbonio packages of the local node.
func observePackages(ctx context.Context, host checks.Host, _ targetWithoutParams) (packagesData, error) {
	installed, err := packages.List(ctx, host)
	installed = slices.DeleteFunc(installed, func(p packages.Package) bool { return !packages.IsCarbonioName(p.Name) })
	return packagesData{Packages: installed}, err
}
