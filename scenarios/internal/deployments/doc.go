// Package deployments has only tests: the table of deployments. It runs the command tribune on simulated machines, with
// configuration files and the default timing, and observes the agents through their HTTP API alone.
//
// A cell of the table is a layout, an event and its target, and is named SERVERS/JOIN/EVENT:TARGET:
//
//	TRIBUNE_LONG=1 go test ./scenarios/internal/deployments -all -run Table/bootstrap/first/empty-disk:first
//
// No cell has an expectation of its own. All are held to the outcomes under "Cluster identity" in docs/agent.md.
// docs/deployments.md describes the flags.
//
//   - layout_test.go, and event_test.go with recovery_test.go, are the two sides of the table.
//   - machine_test.go runs an agent; command_test.go names the release.
//   - observer_test.go finds out which cluster serves whom, and outcome_test.go judges that.
//   - table_test.go selects the cells, and cell_test.go runs each in a process of its own.
package deployments
