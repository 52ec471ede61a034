package request

import "tribune/impl/api"

// Register adds or updates a node, a service or checks in the catalog.
func Register() Method[api.RegisterRequest, api.WriteResponse] {
	return Method[api.RegisterRequest, api.WriteResponse]{
		Name: api.MethodRegister, Kind: Write,
	}
}

// Deregister removes a node, a service or a check from the catalog.
func Deregister() Method[api.DeregisterRequest, api.WriteResponse] {
	return Method[api.DeregisterRequest, api.WriteResponse]{
		Name: api.MethodDeregister, Kind: Write,
	}
}

// Nodes lists nodes.
func Nodes() Method[api.CatalogRequest, api.List[api.Node]] {
	return Method[api.CatalogRequest, api.List[api.Node]]{
		Name: api.MethodNodes, Kind: BlockingRead,
	}
}

// Services lists the names of services with their tags.
func Services() Method[api.CatalogRequest, api.ServicesResponse] {
	return Method[api.CatalogRequest, api.ServicesResponse]{
		Name: api.MethodServices, Kind: BlockingRead,
	}
}

// ServiceNodes lists the instances of a service.
func ServiceNodes() Method[api.CatalogRequest, api.List[api.CatalogService]] {
	return Method[api.CatalogRequest, api.List[api.CatalogService]]{
		Name: api.MethodServiceNodes, Kind: BlockingRead,
	}
}

// NodeServices returns a node, by name or ID, and its services.
func NodeServices() Method[api.CatalogRequest, api.NodeServicesResponse] {
	return Method[api.CatalogRequest, api.NodeServicesResponse]{
		Name: api.MethodNodeServices, Kind: BlockingRead,
	}
}

// NodeChecks lists the checks of a node.
func NodeChecks() Method[api.CatalogRequest, api.List[api.HealthCheck]] {
	return Method[api.CatalogRequest, api.List[api.HealthCheck]]{
		Name: api.MethodNodeChecks, Kind: BlockingRead,
	}
}

// ServiceChecks lists the checks of the instances of a service.
func ServiceChecks() Method[api.CatalogRequest, api.List[api.HealthCheck]] {
	return Method[api.CatalogRequest, api.List[api.HealthCheck]]{
		Name: api.MethodServiceChecks, Kind: BlockingRead,
	}
}

// ChecksInState lists the checks that have a given status, or all checks for the state "any".
func ChecksInState() Method[api.CatalogRequest, api.List[api.HealthCheck]] {
	return Method[api.CatalogRequest, api.List[api.HealthCheck]]{
		Name: api.MethodChecksInState, Kind: BlockingRead,
	}
}

// HealthOfService lists the instances of a service with their checks.
func HealthOfService() Method[api.CatalogRequest, api.List[api.CheckServiceNode]] {
	return Method[api.CatalogRequest, api.List[api.CheckServiceNode]]{
		Name: api.MethodHealthOfService, Kind: BlockingRead,
	}
}
