// Package host defines interfaces to a machine: a network, a disk, and commands. A program that runs under package
// harness may receive its machine as a [Host], but new programs should just use packages net and os. Tests use the
// Host of a simulated machine to reach its network and disk. [Real] is the machine of this process.
//
// # Durability rules of FS
//
// Written bytes are durable after a successful [File.Sync]. A created, renamed or removed name is
// durable after a successful [FS.SyncDir] of its directory. Before that, a crash may keep any part
// of them, in any order. After a failed Sync, the unsynced bytes are undefined, even if a later
// Sync succeeds.
//
// # Concurrency rules
//
// All methods may be called from several goroutines. ReadAt and WriteAt on one File may run at the
// same time; Read, Write and Seek share the file's offset and need one caller at a time.
//
// The agent does not use this package. Of impl, it imports only base.
package host
