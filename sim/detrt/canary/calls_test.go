package main

import (
	"maps"
	"runtime"
)

// init adds the patches for system calls, signals, variables, limits and statistics to neededBy. It omits patches
// that others need in order to compile, and four more: call-random has an effect only on Linux 6.11 or later,
// variables-covered only with -cover, and TestWorld of package sim covers variables-later and fault.
func init() {
	maps.Copy(neededBy, map[string]string{
		"call-three":                   "calls",
		"call-six":                     "calls",
		"call-raw":                     "calls",
		"call-no-error-amd64":          "calls",
		"call-no-error-arm64":          "calls",
		"call-exit":                    "calls",
		"call-threads":                 "calls",
		"call-threads-six":             "calls",
		"call-clock call-clock-decl":   "calls", // neither compiles without the other
		"call-spawn":                   "calls",
		"call-fcntl call-fcntl-import": "polls", // neither compiles without the other
		"poll":                         "polls",
		"poll-semaphore":               "polls",
		"variables-exchange":           "variables",
		"variables-written":            "variables",
		"variables-semaphore":          "variables",
		"limit-cpus":                   "limits",
		"limit-garbage":                "limits",
		"limit-memory":                 "limits",
		"limit-collections":            "limits",
		"statistics-memory":            "statistics",
		"statistics-collections":       "statistics",
		"statistics-metrics":           "statistics",
		"statistics-threads":           "statistics",
		"process-count":                "statistics",
		"signal-loop":                  "signals",
		"signal-idle":                  "signals",
		"signal-enable":                "signals",
		"signal-disable":               "signals",
		"signal-ignore":                "signals",
		"signal-ignored":               "signals",
	})
	if runtime.GOARCH != "amd64" {
		delete(neededBy, "call-clock call-clock-decl")
	}
	delete(neededBy, "call-no-error-"+map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH])
}
