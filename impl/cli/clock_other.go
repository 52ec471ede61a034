//go:build !linux

package cli

// monotonic returns 0. Only systemd needs the time, and it runs only on Linux.
func monotonic() int64 { return 0 }
