package rpc

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"tribune/impl/api/clusterid"
)

const (
	// laneIdle is the longest pause between two calls of a busy link. An unused lane ends after one or two such times.
	laneIdle = 500 * time.Millisecond
	// busyStreak is the number of calls without such a pause from which a link is busy. The periodic work of an idle agent
	// takes fewer.
	busyStreak = 5
	// maxIdleLanes limits the unused lanes of a link, each of which keeps a goroutine at both ends.
	maxIdleLanes = 256
)

// A lane is the client's end of one.
type lane struct {
	ctx     context.Context
	reset   context.CancelFunc // ends ctx
	cluster clusterid.ID       // in the header of ctx, which the stream sends only once
	stream  grpc.ClientStream  // nil before the first call
	freed   time.Time
}

// lanePool holds the unused lanes of a link, whose mutex guards it.
type lanePool struct {
	idle       []*lane // the longest unused first
	lastCall   time.Time
	streak     int  // the calls since the last pause, up to busyStreak
	isSweeping bool // sweepLanes runs
}

// countCall records a call, and reports whether the link is busy.
func (p *lanePool) countCall(now time.Time) (isBusy bool) {
	if now.Sub(p.lastCall) >= laneIdle {
		p.streak = 0
	}
	p.lastCall = now
	p.streak = min(p.streak+1, busyStreak)
	return p.streak == busyStreak
}

// callOnLane is like grpc.ClientConn.Invoke for an encoded request, but may return errDeclined. After any other error,
// the request may have been sent.
func (l *link) callOnLane(ctx context.Context, method string, request mem.BufferSlice, response any) error {
	timeout, hasEnded := timeLeft(ctx)
	message := laneCall{timeout, method, request}.encode()
	if hasEnded || message.Len() > maxLaneCall {
		return errDeclined
	}
	n := l.takeLane()
	if n == nil {
		return errDeclined
	}
	stop := context.AfterFunc(ctx, n.reset)
	err := n.exchange(l.conn, message, response)
	isIntact := stop()
	if isIntact && err == nil {
		l.freeLane(n)
		return nil
	}
	n.reset()
	switch code := status.Code(err); {
	case code == codeDeclined:
		return errDeclined
	case code == codes.Unimplemented: // only gRPC itself sends this code, for a method that it does not know
		l.lacksLanes.Store(true)
		return errDeclined
	case code == codes.Canceled && ctx.Err() != nil: // the lane's own context hides why ctx has ended
		return status.FromContextError(ctx.Err()).Err()
	}
	return err
}

// timeLeft returns the time until the deadline of ctx, or 0 if it has none.
func timeLeft(ctx context.Context) (left time.Duration, hasEnded bool) {
	if ctx.Err() != nil {
		return 0, true
	}
	deadline, isLimited := ctx.Deadline()
	if !isLimited {
		return 0, false
	}
	left = time.Until(deadline)
	return left, left <= 0
}

// exchange sends one call and waits for its response. It opens the stream if necessary.
func (n *lane) exchange(conn *grpc.ClientConn, message mem.BufferSlice, response any) error {
	if n.stream == nil {
		stream, err := openLane(n.ctx, conn)
		if err != nil {
			return errDeclined
		}
		n.stream = stream
	}
	if n.stream.SendMsg(message) != nil {
		// The stream had ended, and gRPC has queued nothing (http2Client.write). RecvMsg tells why.
		if err := n.stream.RecvMsg(response); status.Code(err) == codes.Unimplemented {
			return err
		}
		return errDeclined
	}
	return n.stream.RecvMsg(response)
}

func openLane(ctx context.Context, conn *grpc.ClientConn) (grpc.ClientStream, error) {
	return conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/"+service+"/"+laneMethod)
}

// takeLane returns an unused lane or a new one. It returns nil unless the link is busy, and connected to a server with lanes.
func (l *link) takeLane() *lane {
	if l.lacksLanes.Load() || l.conn.GetState() != connectivity.Ready {
		return nil
	}
	cluster := l.client.clusterID()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.lanes.countCall(time.Now()) {
		return nil
	}
	last := len(l.lanes.idle) - 1
	if last >= 0 && l.lanes.idle[last].cluster == cluster {
		n := l.lanes.idle[last]
		l.lanes.idle = slices.Delete(l.lanes.idle, last, last+1)
		return n
	}
	n := &lane{cluster: cluster}
	n.ctx, n.reset = context.WithCancel(l.client.withCluster(context.Background(), cluster))
	return n
}

// freeLane keeps n for a later call, or ends it.
func (l *link) freeLane(n *lane) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || len(l.lanes.idle) >= maxIdleLanes {
		n.reset()
		return
	}
	n.freed = time.Now()
	l.lanes.idle = append(l.lanes.idle, n)
	if !l.lanes.isSweeping {
		l.lanes.isSweeping = true
		l.client.background.Go(l.sweepLanes)
	}
}

// sweepLanes ends the lanes that have been unused for laneIdle, until there are none. It ends all of them once the connection
// is no longer ready, since a server that drains waits for them.
func (l *link) sweepLanes() {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), laneIdle)
		isLost := l.conn.WaitForStateChange(ctx, connectivity.Ready)
		cancel()
		maxAge := laneIdle
		if isLost {
			maxAge = 0
		}
		if !l.endIdleLanes(maxAge) {
			return
		}
	}
}

// endIdleLanes ends the lanes that have been unused for maxAge, and reports whether any unused ones remain.
func (l *link) endIdleLanes(maxAge time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lanes.idle = slices.DeleteFunc(l.lanes.idle, func(n *lane) bool {
		if time.Since(n.freed) < maxAge {
			return false
		}
		n.reset()
		return true
	})
	l.lanes.isSweeping = len(l.lanes.idle) > 0
	return l.lanes.isSweeping
}
