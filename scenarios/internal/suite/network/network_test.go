package network

import (
	"testing"

	"tribune/scenarios/internal/suite"
)

func TestEachScenario(t *testing.T) { suite.TestPackage(t, "network") }
