package workload

import "net/http"

// denyMarker lets a machine deny a marker that only s1 has held.
func denyMarker(machine string) func(*run) {
	return func(r *run) {
		s := newSentinels(r.Env).(*sentinels)
		s.markers = []marker{{"marker-1", 7}}
		s.held["s1"].index = 7
		s.readMarker(machine, markerRead{"key", func(string, string) bool { return true }})
	}
}

func sentinelCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"no false absence": denyMarker("s1"),
		"local requests": func(r *run) {
			(&sentinels{Env: r.Env}).checkLocal("a1", "GET /", r.World.Now()-2*promptLimit, http.StatusOK, "")
		},
		"local requests, error": func(r *run) {
			(&sentinels{Env: r.Env}).checkLocal("a1", "GET /", r.World.Now(), http.StatusInternalServerError, "")
		},
	}
}
