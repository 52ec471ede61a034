package mutantcmd

import (
	"strings"
	"testing"
	"time"

	"tribune/sim/explore"
)

func TestCostSummaryHasARatioOnlyIfBothMediansAreKnown(t *testing.T) {
	plain := explore.Costs{{Cases: 40, Time: 8 * time.Second, Found: true}}
	for _, found := range []bool{true, false} {
		got := summarizeCosts(plain, explore.Costs{{Cases: 9, Time: 2 * time.Second, Found: found}})
		if strings.Contains(got, "takes 0.25 times as long") != found {
			t.Errorf("summarizeCosts() with guided Found %t =\n%s\nwant a ratio: %[1]t", found, got)
		}
	}
}
