package part1

import (
	"testing"

	"tribune/scenarios/internal/suite"
)

func TestMain(m *testing.M) { suite.Main(m) }

func TestEachScenario(t *testing.T) { suite.TestPart(t, 1) }
