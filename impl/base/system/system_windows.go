package system

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Shell returns the arguments to run a line in the machine's shell.
func Shell(line string) []string { return []string{"cmd.exe", "/S", "/C", line} }

// processTree is a running command with its descendants: a job object. It is also a console process
// group, which is required for sending it Ctrl-Break.
type processTree struct {
	pid uint32
	job windows.Handle
}

func startProcessTree(cmd *exec.Cmd, c Command) (*processTree, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
	if len(c.Args) == 4 && slices.Equal(c.Args[:3], Shell("")[:3]) {
		// cmd.exe takes the text between the first and the last quote literally, including the
		// backslashes with which os/exec escapes quotes.
		cmd.SysProcAttr.CmdLine = `cmd.exe /S /C "` + c.Args[3] + `"`
	}
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("create a job object for %s: %w", c.Args[0], err)
	}
	t := &processTree{job: job}
	if c.Grace > 0 {
		err = t.killWithParent(true)
	}
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		_ = windows.CloseHandle(job)
		return nil, err
	}
	t.pid = uint32(cmd.Process.Pid)
	// Child processes started before this call do not belong to the job. An error usually means that the
	// command has already exited.
	_ = cmd.Process.WithHandle(func(process uintptr) {
		_ = windows.AssignProcessToJobObject(job, windows.Handle(process))
	})
	return t, nil
}

// killWithParent sets whether the processes are killed when this process exits, which closes the last
// handle of the job.
func (t *processTree) killWithParent(on bool) error {
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	if on {
		limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	}
	_, err := windows.SetInformationJobObject(t.job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	return err
}

// release closes the job and leaves the command's background processes running.
func (t *processTree) release() {
	_ = t.killWithParent(false) // if it fails, the processes end; nothing else can be done
	_ = windows.CloseHandle(t.job)
}

// terminate asks all processes to exit, by Ctrl-Break. It fails without a console, as in a
// service.
func (t *processTree) terminate() error {
	return windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, t.pid)
}

// hasSurvivors is false, since Command.Linger is ignored.
func (t *processTree) hasSurvivors() bool { return false }

func (t *processTree) killSurvivors() {}

func (t *processTree) narrowTether() {}

// kill kills all processes. It ignores errors, which usually mean that they have already exited.
func (t *processTree) kill() {
	_ = windows.TerminateJobObject(t.job, uint32(windows.STATUS_CONTROL_C_EXIT))
}

// exited reports whether a process ended on its own, and neither by Ctrl-Break nor by kill.
func exited(p *os.ProcessState) bool {
	return uint32(p.ExitCode()) != uint32(windows.STATUS_CONTROL_C_EXIT)
}

// Rename moves a file or directory, replacing an existing file, and returns once the new name is on the disk.
func Rename(oldName, newName string) error {
	return retryInUse(func() error { return moveFile(oldName, newName) })
}

func moveFile(oldName, newName string) error {
	from, err := windows.UTF16PtrFromString(oldName)
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	to, err := windows.UTF16PtrFromString(newName)
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	if err := windows.MoveFileEx(from, to, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH); err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	return nil
}

// SyncDir only checks that the directory exists. Windows cannot sync a directory, and need not:
// NTFS journals directory changes, syncing a file flushes the journal up to that file's creation,
// and Rename writes through. However, a file that was removed just before a power failure may
// reappear.
func SyncDir(name string) error {
	info, err := os.Stat(name)
	if err == nil && !info.IsDir() {
		err = &fs.PathError{Op: "sync", Path: name, Err: syscall.ENOTDIR}
	}
	return err
}

// Lock takes an exclusive lock named by a file, held until Close or until the process exits (LockFileEx).
// If another process holds it, Lock returns an error at once.
func Lock(name string) (io.Closer, error) {
	f, err := OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := windows.LockFileEx(windows.Handle(f.Fd()),
		windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &windows.Overlapped{}); err != nil {
		_ = f.Close()
		if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
			err = fmt.Errorf("in use by another process: %w", err)
		}
		return nil, &fs.PathError{Op: "lock", Path: name, Err: err}
	}
	return f, nil
}
