//go:build long

package network

import "testing"

func TestLongPlantedFaultsAreNamed(t *testing.T) { plantedFaultsAreNamed(t, 10_000) }
