package observer

// eventList is the state of the last reading of an agent's user events.
type eventList struct {
	process int // the number of the agent's process
	changed <-chan struct{}
}

// current reports whether the list of the given process is still as it was read.
func (l eventList) current(process int) bool {
	select {
	case <-l.changed:
		return false
	default:
		return l.process == process
	}
}

// readEvents passes a member's user events to the meter, if it has new ones. A run with an earlier release measures no
// events, since those agents do not show theirs.
func (o *Observer) readEvents(member int) {
	c := o.cluster
	name := o.names[member]
	process := c.World.Node(name).Starts()
	if o.eventLists[member].current(process) {
		return
	}
	a := c.Agent(name)
	if a == nil || c.Plan.Scenario.Upgrades() {
		return
	}
	events, changed := a.Events().Recent()
	o.eventLists[member] = eventList{process, changed}
	now := c.World.Now()
	for _, e := range events {
		if e.NodeFilter == "" && e.ServiceFilter == "" {
			o.Meter.HasEvent(now, member, e.ID)
		}
	}
}
