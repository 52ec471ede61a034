package locks

import (
	"testing"

	"tribune/scenarios/internal/suite"
)

func TestEachScenario(t *testing.T) { suite.TestPackage(t, "locks") }
