// Package goroutines lists the goroutines of the processes in a simulated world.
package goroutines

import (
	"runtime"
	"slices"
	"strings"
)

// AgentPrefix begins the names of the agent's own functions.
const AgentPrefix = "tribune/impl/"

// CacheRefresh follows AgentPrefix in the name of the task that keeps a cached result current for three days, with a blocking query.
const CacheRefresh = "client/cache.readRefreshed"

// ByNode returns the outermost function of each goroutine of a running process, by node and goroutine ID. Any inner function
// would depend on where the goroutine waits.
func ByNode() map[string]map[string]string {
	for size := 2 << 20; ; size *= 2 {
		dump := make([]byte, size)
		if n := runtime.Stack(dump, true); n < size {
			return parse(string(dump[:n]))
		}
	}
}

func parse(dump string) map[string]map[string]string {
	byNode := map[string]map[string]string{}
	for stack := range strings.SplitSeq(dump, "\n\n") {
		header, frames, _ := strings.Cut(stack, "\n") // such as "goroutine 7 [select, node s1]:"
		_, rest, hasNode := strings.Cut(header, ", node ")
		if !hasNode || strings.Contains(rest, "(dead)") {
			continue
		}
		node := rest[:strings.IndexAny(rest, ",]")]
		if byNode[node] == nil {
			byNode[strings.Clone(node)] = map[string]string{}
		}
		id := strings.Fields(header)[1]
		byNode[node][strings.Clone(id)] = strings.Clone(outermost(frames)) // so that the dump can be freed
	}
	return byNode
}

// outermost returns the first function that a goroutine has called, apart from those of package sync.
func outermost(frames string) string {
	for _, line := range slices.Backward(strings.Split(frames, "\n")) {
		arguments := strings.LastIndex(line, "(")
		isCall := arguments > 0 && line[0] != '\t' && !strings.HasPrefix(line, "created by ")
		if isCall && !strings.HasPrefix(line, "sync.") {
			return line[:arguments]
		}
	}
	return ""
}
