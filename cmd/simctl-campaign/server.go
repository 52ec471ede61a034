package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// embeddedServer is a NATS server in this process.
type embeddedServer struct {
	*server.Server
	lock *os.File
}

// startServer starts a server on loopback with its data in dir. Port 0 selects a free port.
func startServer(ctx context.Context, dir string, port int, out *console) (*embeddedServer, error) {
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	s, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: cmp.Or(port, server.RANDOM_PORT), JetStream: true, StoreDir: dir, NoSigs: true,
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start NATS: %w", err), lock.Close())
	}
	e := &embeddedServer{s, lock}
	log := serverLog{out, make(chan error, 1)}
	s.SetLogger(log, false, false)
	s.Start()
	for !s.ReadyForConnections(100 * time.Millisecond) {
		select {
		case err = <-log.fatal:
			err = badInput("start NATS: %w", err)
		case <-ctx.Done():
			err = ctx.Err()
		default:
			continue
		}
		e.close()
		return nil, err
	}
	return e, nil
}

// awaitWorkers waits up to a minute for the other workers to notice that the campaign has finished and to disconnect.
// The one client that remains is this process.
func (e *embeddedServer) awaitWorkers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		all, err := e.Connz(nil)
		if err != nil {
			return
		}
		clients := slices.DeleteFunc(all.Conns, func(c *server.ConnInfo) bool {
			return !strings.HasPrefix(c.Name, clientName)
		})
		if len(clients) <= 1 || sleep(ctx, 100*time.Millisecond) != nil {
			return
		}
	}
}

func (e *embeddedServer) close() {
	e.Shutdown()
	e.WaitForShutdown()
	_ = e.lock.Close() // the lock file is empty, so no data can be lost
}

// lockDir creates a directory and locks it until the returned file is closed. NATS itself does not prevent two
// servers from using the same directory.
func lockDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, badInput("-data: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, badInput("-data: %w", err)
	}
	if err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
		return lock, nil
	}
	_ = lock.Close() // the lock file is empty, so no data can be lost
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, badInput("a running campaign uses %s; give the -url that it printed, or another -data", dir)
	}
	return nil, fmt.Errorf("lock %s: %w", dir, err)
}

// serverLog prints the errors of the embedded server, such as a full disk.
type serverLog struct {
	out   *console
	fatal chan error // receives the first reason why the server cannot start
}

func (serverLog) Noticef(string, ...any) {}
func (serverLog) Warnf(string, ...any)   {}
func (serverLog) Debugf(string, ...any)  {}
func (serverLog) Tracef(string, ...any)  {}

func (l serverLog) Errorf(format string, args ...any) { l.out.warnf("NATS: "+format, args...) }

func (l serverLog) Fatalf(format string, args ...any) {
	select {
	case l.fatal <- fmt.Errorf(format, args...):
	default:
	}
}
