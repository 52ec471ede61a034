// Package simdisk is the disk of a simulated host: a host.FS that loses unsynced data in a power
// failure, as real disks do.
//
// Written data is in the page cache: every program sees it, and it survives the process that wrote
// it (Kill); a write that is in progress then ends at a page boundary. Synced data is in stable storage.
// A power failure (Crash) keeps an arbitrary part of the rest, chosen by the seed:
//
//   - any subset of the sectors of 512 bytes written since the last sync, so writes are torn;
//   - for each file, one of its lengths since its last sync, including those in the middle of a write
//     that extended it;
//   - for each file, a prefix of its unsynced truncations. A truncation is atomic, as with ext4's orphan
//     list: if it is lost, the bytes that it removed are back, and later writes to that range are lost too;
//   - for each name in an unsynced directory, a prefix of its changes. A rename is atomic.
//
// After a failed sync the data is in the cache and counts as clean, but is not in stable storage. A
// later sync does not write it (Rebello et al., Can Applications Recover from fsync Failures?,
// 2020).
//
// Faults are error rules (Fail), a read-only state, a limited capacity, latency, a stall, and flipped bits. An
// operation's latency is measured in virtual time, not by the caller's clock, which may be skewed.
//
// Files are sparse: a page of 4 KiB takes space only once it has been written to, or reserved by
// File.Allocate.
//
// This part may import the parts of sim from trace to detrt, in the order of ARCHITECTURE.md.
package simdisk
