package explore

import "context"

// horizon is the number of cases beyond the current round that may start early. It covers a default search of package harness,
// and limits the work that is lost if an exploration ends early.
const horizon = 100

// A job is a case with its runs: one, or two for a check of determinism.
type job[C any] struct {
	run   *Run[C]
	tasks []*task[C]
}

// wait returns the completed case. Its result means nothing if ctx has ended.
func (j job[C]) wait(ctx context.Context) (*Run[C], error) {
	for i, t := range j.tasks {
		select {
		case <-t.done:
		case <-ctx.Done():
			return j.run, nil
		}
		if t.err != nil {
			return j.run, t.err
		}
		if i == 0 {
			j.run.Outcome = t.outcome
		}
		j.run.Differs = t.outcome.Fingerprint != j.run.Outcome.Fingerprint
	}
	return j.run, nil
}

// A schedule gives a pool the runs of an exploration. It changes only when they run, and not which.
type schedule[C any] struct {
	subject Subject[C]
	options Options
	pool    *pool[C]

	planned     map[uint64][]*task[C] // by number: the runs of the costly cases that were added before their round
	supplements map[uint64][]job[C]   // likewise
	ahead       uint64                // the first number that addUntil has not looked at
}

func newSchedule[C any](s Subject[C], o Options, p *pool[C]) *schedule[C] {
	return &schedule[C]{
		subject: s, options: o, pool: p, ahead: o.First,
		planned: map[uint64][]*task[C]{}, supplements: map[uint64][]job[C]{},
	}
}

// start starts the cases of a round, and returns them, each followed by its supplements.
func (s *schedule[C]) start(round []*Run[C]) (jobs []job[C]) {
	for _, r := range round {
		tasks, isPlanned := s.planned[r.Number]
		if !isPlanned || r.Seeded {
			tasks = s.add(r.Case, 0, s.repeats(r.Number))
		}
		jobs = append(jobs, job[C]{r, tasks})
		jobs = append(jobs, s.supplements[r.Number]...)
		delete(s.planned, r.Number)
		delete(s.supplements, r.Number)
	}
	for _, j := range jobs {
		for _, t := range j.tasks {
			s.pool.makeDue(t)
		}
	}
	s.pool.dispatch()
	return jobs
}

// addUntil adds the cases before a number that do not depend on the corpus, and those that idle processors may start early.
// It starts none: a Planner may need runs of its own at first.
func (s *schedule[C]) addUntil(end uint64, mayPlan bool) {
	if s.options.Parallel > 1 { // otherwise none is ever idle
		end += horizon
	}
	planner, isPlanner := s.subject.(Planner)
	for ; s.ahead < end && s.options.includes(s.ahead); s.ahead++ {
		number := s.ahead
		s.addSupplements(number)
		if !isPlanner || !mayPlan {
			continue
		}
		if cost := planner.Cost(number); cost > 0 {
			s.planned[number] = s.add(s.subject.Fresh(number), cost, s.repeats(number))
		}
	}
}

// addSupplements adds the supplements of a case.
func (s *schedule[C]) addSupplements(number uint64) {
	supplementer, ok := s.subject.(Supplementer[C])
	if !ok {
		return
	}
	for _, c := range supplementer.Supplements(number) {
		r := &Run[C]{Number: number, Case: c, Supplement: true}
		s.supplements[number] = append(s.supplements[number], job[C]{r, s.add(c, 0, s.options.isAgain(number))})
	}
}

// add adds the runs of a case to the pool.
func (s *schedule[C]) add(c C, cost int, repeats bool) []*task[C] {
	tasks := []*task[C]{s.pool.add(c, cost)}
	if repeats {
		tasks = append(tasks, s.pool.add(c, cost))
	}
	return tasks
}

// repeats reports whether a case runs twice.
func (s *schedule[C]) repeats(number uint64) bool {
	if s.options.isAgain(number) {
		return true
	}
	repeater, ok := s.subject.(Repeater)
	return ok && s.options.Again > 0 && repeater.Repeats(s.options.First, number)
}

// isAgain reports whether o.Again selects a case.
func (o Options) isAgain(number uint64) bool {
	return o.Again > 0 && (number == o.First || number%o.Again == 0)
}
