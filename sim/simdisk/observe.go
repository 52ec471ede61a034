package simdisk

// Operation is a call by which a program changes or syncs a disk. Writes to memory mappings and changes of attributes
// do not count.
type Operation struct {
	Disk  string // the disk's name
	Op    string // "create", "write", "sync", "truncate", "rename", "remove", "mkdir" or "syncdir"
	Name  string // the file's name; for a rename, the new one
	From  string // the old name, for a rename
	Data  []byte // the data of a write; do not change or keep it
	After bool   // the operation is complete; false: it has not begun
	Err   error  // the operation's error, if After is set
}

// Observer is called before and after each Operation, by the goroutine that runs it. It must not start an operation
// on the same disk, but may call Content and the methods of View. If it returns a channel, the operation waits until
// the channel is closed.
// The observer itself takes no virtual time.
type Observer func(Operation) (hold <-chan struct{})

// Observe adds an observer for all further operations.
func (d *Disk) Observe(o Observer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.observers = append(d.observers, o)
}

// runObserved runs an operation and calls the observers. The caller must not hold d.mu.
func (d *Disk) runObserved(o Operation, do func() error) error {
	d.mu.Lock()
	observers := d.observers
	d.mu.Unlock()
	if len(observers) == 0 {
		return do()
	}
	o.Disk = d.name
	notify(observers, o)
	o.Err = do()
	o.After = true
	notify(observers, o)
	return o.Err
}

func notify(observers []Observer, o Operation) {
	for _, observer := range observers {
		if hold := observer(o); hold != nil {
			<-hold
		}
	}
}

// Content returns a file's content as programs see it, or nil if there is no such file. It takes no
// time, observers do not see it, and it does not follow symbolic links.
func (d *Disk) Content(name string) []byte {
	return d.content(name, func(n *inode) int64 { return n.size })
}

// TrimmedContent is like Content, but omits the pages at the end that were never written, such as the
// preallocated part of a log.
func (d *Disk) TrimmedContent(name string) []byte {
	return d.content(name, func(n *inode) (end int64) {
		for page := range n.pages {
			end = max(end, (page+1)*pageSize)
		}
		return min(end, n.size)
	})
}

func (d *Disk) content(name string, length func(*inode) int64) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, n, err := d.walk(name)
	if err != nil || n == nil || n.isDir {
		return nil
	}
	d.collect(n, 0, n.size)
	b := make([]byte, length(n))
	n.read(b, 0)
	return b
}
