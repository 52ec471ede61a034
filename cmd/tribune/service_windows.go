package main

import (
	"fmt"

	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/eventlog"

	"tribune/impl/cli"
)

// serviceName is the source of the service's entries in the event log.
const serviceName = "Tribune"

// stopHint is the time in milliseconds that the service manager waits for a status update while the
// agent stops.
const stopHint = 30_000

// runAsService runs a command line if this process was started by the service manager.
func runAsService(env cli.Env, args []string) (status int, ok bool) {
	if isService, err := svc.IsWindowsService(); err != nil || !isService {
		return 0, false
	}
	if log, err := eventlog.Open(serviceName); err == nil {
		env.Stderr = eventWriter{log} // a service has no console for its startup errors
	}
	if err := svc.Run(serviceName, service{env, args}); err != nil {
		fmt.Fprintf(env.Stderr, "Error! running as a service: %v\n", err)
		return 1, true
	}
	return 0, true // the service manager has the status already
}

type service struct {
	env  cli.Env
	args []string
}

// Execute implements svc.Handler. It need not handle pause requests, since Accepts does not list them.
func (s service) Execute(_ []string, requests <-chan svc.ChangeRequest,
	changes chan<- svc.Status) (serviceSpecific bool, status uint32) {
	changes <- svc.Status{State: svc.Running, Accepts: svc.AcceptStop | svc.AcceptShutdown | svc.AcceptParamChange}
	code := serve(s.env, s.args, requests, func(r svc.ChangeRequest) request {
		switch r.Cmd {
		case svc.Interrogate:
			changes <- r.CurrentStatus
		case svc.Stop, svc.Shutdown:
			return requestStop
		case svc.ParamChange:
			return requestReload
		}
		return requestNone
	}, func() { changes <- svc.Status{State: svc.StopPending, WaitHint: stopHint} })
	return code != 0, uint32(code)
}

// eventWriter writes errors to the event log of Windows.
type eventWriter struct{ log *eventlog.Log }

func (w eventWriter) Write(text []byte) (int, error) { return len(text), w.log.Error(1, string(text)) }
