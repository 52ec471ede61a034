package simdisk

// Reseed reseeds all random streams of the disk.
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
		r.rng = stream(seed, r.streamName)
	}
}
