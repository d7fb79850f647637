//go:build long

package network

import "testing"

func TestLongPlantedFaultsAreNamed(t *testing.T) { requirePlantedFaultsAreFound(t, 10_000) }
