package upgrade

import (
	"testing"

	"carbonio-check/checks/checkstest"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }
