package request

import "tribune/impl/api"

// CoordinateUpdate queues the coordinate of a node for a later commit. It may be dropped if the queue is full.
func CoordinateUpdate() Method[api.CoordinateUpdate, api.WriteResponse] {
	return Method[api.CoordinateUpdate, api.WriteResponse]{
		Name: api.MethodCoordinateUpdate, Kind: Write, AnyServer: true,
	}
}

// CoordinateNodes lists the coordinates of the nodes that the caller may read.
func CoordinateNodes() Method[api.CoordinateRequest, api.List[api.NodeCoordinate]] {
	return Method[api.CoordinateRequest, api.List[api.NodeCoordinate]]{
		Name: api.MethodCoordinateNodes, Kind: BlockingRead,
	}
}

// CoordinateNode lists the coordinates of one node.
func CoordinateNode() Method[api.CoordinateRequest, api.List[api.NodeCoordinate]] {
	return Method[api.CoordinateRequest, api.List[api.NodeCoordinate]]{
		Name: api.MethodCoordinateNode, Kind: BlockingRead,
	}
}

// CoordinateDatacenters lists the coordinates of the servers of each datacenter.
func CoordinateDatacenters() Method[api.QueryOptions, []api.DatacenterCoordinates] {
	return Method[api.QueryOptions, []api.DatacenterCoordinates]{
		Name: api.MethodCoordinateDatacenters, Kind: Read, AnyServer: true,
	}
}

// CoordinateBatch commits the coordinates that a server has queued.
func CoordinateBatch() Method[api.CoordinateBatch, api.WriteResponse] {
	return Method[api.CoordinateBatch, api.WriteResponse]{
		Name: "Coordinate.Batch", Kind: Write, ServersOnly: true,
	}
}
