package api

// NodeCoordinate is the coordinate of a node (Consul API: Coordinates).
type NodeCoordinate struct {
	Node    string
	Segment string // network segment; agents report their coordinates in the default one, ""
	Coord   *Coordinate
}

// CoordinateUpdate sets the coordinate of a node.
type CoordinateUpdate struct {
	NodeCoordinate
	WriteOptions
}

// CoordinateBatch sets the coordinates of nodes.
type CoordinateBatch struct {
	Updates []NodeCoordinate
}

// CoordinateRequest reads the coordinates of one node, or of all nodes.
type CoordinateRequest struct {
	Node string
	QueryOptions
}

// WANArea is the area ID of the WAN gossip pool. An area is Consul's term for a gossip pool that links datacenters.
const WANArea = "wan"

// DatacenterCoordinates are the coordinates of the servers of a datacenter. Distances are defined
// only between coordinates of one area.
type DatacenterCoordinates struct {
	Datacenter  string
	AreaID      string
	Coordinates []NodeCoordinate
}
