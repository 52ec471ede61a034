package simdisk

// Reseed starts all random streams of the disk again, from another seed.
func (d *Disk) Reseed(seed uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.startStreams(seed)
}

func (d *Disk) startStreams(seed uint64) {
	d.seed = seed
	d.crashes = stream(seed, "disk crash "+d.name)
	d.delays = stream(seed, "disk delay "+d.name)
	d.corruptions = stream(seed, "disk rot "+d.name)
	for _, r := range d.faults.rules {
		r.rng = stream(seed, r.purpose)
	}
}
