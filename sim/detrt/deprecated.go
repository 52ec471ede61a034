package detrt

// GoVersions is the oldest supported Go release.
//
// Deprecated: [Patches] reports whether a release is supported.
const GoVersions = "go1.26"
