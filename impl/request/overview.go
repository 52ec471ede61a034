package request

import "tribune/impl/fsm/overview"

// Overview is a request for a page of one of the lists of package overview.
type Overview[Item any] = Method[overview.Request, overview.Page[Item]]

func overviewOf[Item any](name string) Overview[Item] {
	return Overview[Item]{Name: name, Kind: BlockingRead}
}

// OverviewProblems lists the nodes and instances with checks of their own that are not passing.
func OverviewProblems() Overview[overview.Problem] {
	return overviewOf[overview.Problem]("Overview.Problems")
}

// OverviewServices lists services with their health.
func OverviewServices() Overview[overview.Service] {
	return overviewOf[overview.Service]("Overview.Services")
}

// OverviewInstances lists instances with their health.
func OverviewInstances() Overview[overview.Instance] {
	return overviewOf[overview.Instance]("Overview.Instances")
}

// OverviewNodes lists nodes with their health.
func OverviewNodes() Overview[overview.Node] {
	return overviewOf[overview.Node]("Overview.Nodes")
}

// OverviewSessions lists sessions with their locks.
func OverviewSessions() Overview[overview.Session] {
	return overviewOf[overview.Session]("Overview.Sessions")
}
