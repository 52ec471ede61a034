package sim_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"
)

// describeError formats an error of package net without its addresses.
func describeError(err error) string {
	var op *net.OpError
	if !errors.As(err, &op) {
		return fmt.Sprint(err)
	}
	return fmt.Sprintf("%s %s: %v, timeout %v", op.Op, op.Net, op.Err, op.Timeout())
}

// shortDelay is long enough for other goroutines to start waiting.
const shortDelay = 20 * time.Millisecond

// serveTCP listens on a free local port and calls f for each connection.
func serveTCP(f func(net.Conn)) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check("listen", err)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go f(c)
		}
	}()
	return l
}

func dial(l net.Listener) *net.TCPConn {
	c, err := net.Dial("tcp", l.Addr().String())
	check("dial", err)
	return c.(*net.TCPConn)
}

func tcp() {
	echo := serveTCP(func(c net.Conn) {
		_, err := io.Copy(c, c)
		check("echo", err)
		check("close", c.Close())
	})
	c := dial(echo)
	fmt.Println(c.RemoteAddr().String() == echo.Addr().String(), c.LocalAddr().(*net.TCPAddr).IP)
	_, err := c.Write([]byte("hello"))
	check("write", err)
	b := make([]byte, 5)
	n, err := io.ReadFull(c, b)
	fmt.Printf("%q %v\n", b[:n], err)
	go func() {
		buffers := net.Buffers{[]byte("one "), []byte("two "), make([]byte, 3<<20)}
		sent, err := buffers.WriteTo(c)
		fmt.Println("sent", sent, err)
		check("half close", c.CloseWrite())
	}()
	all, err := io.ReadAll(c)
	fmt.Printf("%d %q %v\n", len(all), all[:8], err)
	_, err = c.Write(b)
	fmt.Println(describeError(err))
	check("close", c.Close())
	_, err = c.Read(b)
	fmt.Println(describeError(err), errors.Is(err, net.ErrClosed))

	check("write", os.WriteFile("page", []byte("from a file"), 0o600))
	c = dial(echo)
	f, err := os.Open("page")
	check("open", err)
	copied, err := io.Copy(c, f)
	fmt.Println(copied, err)
	check("half close", c.CloseWrite())
	dup, err := c.File()
	check("file", err)
	all, err = io.ReadAll(dup)
	fmt.Printf("%q %v\n", all, err)
	check("options", errors.Join(c.SetNoDelay(false), c.SetKeepAlive(true), c.SetReadBuffer(1<<16), c.SetLinger(0)))
}

func tcpErrors() {
	accepted := make(chan net.Conn, 2) // keeps the garbage collector from closing the connections
	silent := serveTCP(func(c net.Conn) { accepted <- c })
	c := dial(silent)
	check("deadline", c.SetReadDeadline(time.Now().Add(shortDelay)))
	_, err := c.Read(make([]byte, 1))
	fmt.Println(describeError(err), errors.Is(err, os.ErrDeadlineExceeded))
	check("deadline", c.SetReadDeadline(time.Time{}))
	time.AfterFunc(shortDelay, func() { check("close", c.Close()) })
	_, err = c.Read(make([]byte, 1))
	fmt.Println(describeError(err))
	_, err = net.Listen("tcp", silent.Addr().String())
	fmt.Println(describeError(err), errors.Is(err, syscall.EADDRINUSE))
	c = dial(silent)
	check("deadline", c.SetWriteDeadline(time.Now().Add(shortDelay)))
	n, err := c.Write(make([]byte, 50<<20))
	fmt.Println(n < 50<<20, describeError(err))
	for range cap(accepted) {
		check("close", (<-accepted).Close())
	}

	check("deadline", silent.(*net.TCPListener).SetDeadline(time.Now()))
	closed := serveTCP(func(c net.Conn) { check("close", c.Close()) })
	c = dial(closed)
	_, err = c.Read(make([]byte, 1))
	fmt.Println(err)
	check("close", closed.Close())
	_, err = net.Dial("tcp", closed.Addr().String())
	fmt.Println(describeError(err), errors.Is(err, syscall.ECONNREFUSED))
	_, err = closed.Accept()
	fmt.Println(describeError(err))

	reset := serveTCP(func(c net.Conn) {
		_, err := c.Read(make([]byte, 1))
		check("read", err)
		check("linger", c.(*net.TCPConn).SetLinger(0))
		check("close", c.Close())
	})
	c = dial(reset)
	_, err = c.Write([]byte{0})
	check("write", err)
	_, err = c.Read(make([]byte, 1))
	fmt.Println(describeError(err), errors.Is(err, syscall.ECONNRESET))
	_, err = net.Listen("tcp", "203.0.113.1:80")
	fmt.Println(describeError(err), errors.Is(err, syscall.EADDRNOTAVAIL))
	_, err = net.Dial("tcp", "127.0.0.1:none")
	fmt.Println(err)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err = (&net.Dialer{}).DialContext(ctx, "tcp", silent.Addr().String())
	fmt.Println(describeError(err))
}

func udp() {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	check("listen", err)
	go func() {
		b := make([]byte, 100)
		for {
			n, from, err := server.ReadFrom(b)
			if err != nil {
				return
			}
			_, err = server.WriteTo(b[:n], from)
			check("reply", err)
		}
	}()
	c, err := net.Dial("udp", server.LocalAddr().String())
	check("dial", err)
	for _, text := range []string{"one", "two", ""} {
		_, err = c.Write([]byte(text))
		check("write", err)
		b := make([]byte, 2)
		n, err := c.Read(b)
		fmt.Printf("%q %v\n", b[:n], err)
	}
	unconnected, err := net.ListenUDP("udp4", nil)
	check("listen", err)
	_, err = unconnected.WriteTo([]byte("from a socket without a peer"), server.LocalAddr())
	check("write", err)
	b := make([]byte, 100)
	n, _, _, from, err := unconnected.ReadMsgUDP(b, nil)
	fmt.Printf("%q %v %v\n", b[:n], from.String() == server.LocalAddr().String(), err)
	check("deadline", unconnected.SetReadDeadline(time.Now().Add(shortDelay)))
	_, err = unconnected.Read(b)
	fmt.Println(describeError(err))
	_, err = unconnected.WriteTo(make([]byte, 70000), server.LocalAddr())
	fmt.Println(describeError(err))
	_, err = unconnected.Write(b)
	fmt.Println(describeError(err))
	check("close", server.Close())
	_, err = c.Write(b)
	check("write", err)
	_, err = c.Read(b)
	fmt.Println(describeError(err), errors.Is(err, syscall.ECONNREFUSED))
}

func httpServer() {
	mux := http.NewServeMux()
	mux.HandleFunc("/hello", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, "hello", r.URL.Query().Get("name"))
	})
	mux.HandleFunc("/slow", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.Handle("/files/", http.StripPrefix("/files/", http.FileServer(http.Dir("."))))
	check("write", os.WriteFile("page.txt", []byte("a page"), 0o600))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check("listen", err)
	s := &http.Server{Handler: mux}
	served := make(chan error)
	go func() { served <- s.Serve(l) }()
	client := &http.Client{}
	get := func(path string) {
		r, err := client.Get("http://" + l.Addr().String() + path)
		if err != nil {
			fmt.Println(errors.Is(err, context.DeadlineExceeded)) // the error's text depends on which timer fires first
			return
		}
		b, err := io.ReadAll(r.Body)
		fmt.Printf("%s %q %v %v\n", r.Status, b, r.Header.Get("Content-Type"), err)
		check("close", r.Body.Close())
	}
	get("/hello?name=you")
	get("/files/page.txt")
	get("/none")
	client.Timeout = shortDelay
	get("/slow")
	check("shutdown", s.Shutdown(context.Background()))
	fmt.Println(<-served)
}

func interfaces() {
	all, err := net.Interfaces()
	check("interfaces", err)
	for _, i := range all {
		if i.Flags&net.FlagLoopback == 0 {
			continue
		}
		addrs, err := i.Addrs()
		fmt.Println(i.Name, addrs[0], i.Index, i.Flags&net.FlagUp != 0, err)
	}
	found, err := net.LookupHost("localhost")
	fmt.Println(found[len(found)-1] == "127.0.0.1" || found[0] == "127.0.0.1", err)
	port, err := net.LookupPort("tcp", "https")
	fmt.Println(port, err)
}
