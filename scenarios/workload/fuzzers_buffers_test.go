package workload

import (
	"math"
	"testing"
	"time"

	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
)

func TestHadRival(t *testing.T) {
	const (
		request  = "too many large requests are in progress: raise limits.request_buffer_size"
		response = "too many large responses: raise limits.response_buffer_size"
		large    = 5000
		call     = 10 * second
		done     = call + time.Millisecond
	)
	small := spec.AgentSizes{Requests: 256, Responses: 256}
	for name, c := range map[string]struct {
		refusal string
		sizes   spec.AgentSizes
		other   base.Exchange
		want    bool
	}{
		"a large request in progress": {request, small, base.Exchange{Call: second, Return: minute, BodySize: large}, true},
		"one that never returns":      {request, small, base.Exchange{Call: second, Return: math.MaxInt64, BodySize: large}, true},
		"a body of unknown size":      {request, small, base.Exchange{Call: call, Return: done, BodySize: -1}, true},
		"an earlier large request":    {request, small, base.Exchange{Call: second, Return: 2 * second, BodySize: large}, false},
		"a later large request":       {request, small, base.Exchange{Call: minute, Return: minute, BodySize: large}, false},
		"a small request":             {request, small, base.Exchange{Call: call, Return: done, BodySize: 100}, false},
		"the default request buffer":  {request, spec.AgentSizes{Responses: 256}, base.Exchange{Return: minute, BodySize: large}, false},
		"a response at the same time": {response, small, base.Exchange{Call: second, Return: done}, true},
		"a query that keeps waiting":  {response, small, base.Exchange{Call: second, Return: minute}, false},
		"the default response buffer": {response, spec.AgentSizes{Requests: 256}, base.Exchange{Call: call, Return: done}, false},
	} {
		o := apimodel.Op{Call: call, Return: done, Body: []byte(c.refusal)}
		own := base.Exchange{Call: call, Return: done, BodySize: large}
		if got := hadRival(o, c.sizes, []*base.Exchange{&own, &c.other}); got != c.want {
			t.Errorf("%s: hadRival() = %t, want %t", name, got, c.want)
		}
	}
}
