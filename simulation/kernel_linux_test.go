package simulation_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/simulation/simtest"
)

// TestRandomProgramsSeeWhatTheKernelShows runs the same programs in a simulation and on the kernel.
// After each step a program lets the network settle, so the kernel has only one possible result.
func TestRandomProgramsSeeWhatTheKernelShows(t *testing.T) {
	const steps, prefix = 80, "step "
	programs := uint64(testenv.SampleSize(10, 40))
	runtime.LockOSThread() // the thread ends with the test, and with it the signals that are left
	if err := unix.PthreadSigmask(unix.SIG_BLOCK, signalMask(), nil); err != nil {
		t.Fatal(err)
	}
	if simtest.IsInside() {
		for seed := range programs {
			p := &program{rng: rand.New(rand.NewPCG(seed, 0))}
			for range steps {
				did := p.step()
				time.Sleep(time.Millisecond)
				fmt.Printf("%s%s; %s\n", prefix, did, p.state())
			}
			p.closeAll()
		}
		return
	}
	cfg := simtest.Config(t, 1)
	if testenv.Long() {
		cfg.Main.Env = append(cfg.Main.Env, "RAFTCHECK_LONG=1")
	}
	output, _ := run(t, cfg)
	simulated := slices.DeleteFunc(strings.Split(output, "\n"),
		func(line string) bool { return !strings.HasPrefix(line, prefix) })
	for seed := range programs {
		p, want := &program{rng: rand.New(rand.NewPCG(seed, 0))}, simulated[seed*steps:][:steps]
		for i := range steps {
			did, got := p.step(), ""
			// The kernel usually delivers within the call, but a busy one may need longer.
			for began := time.Now(); got != want[i] && time.Since(began) < 10*time.Second; {
				got = fmt.Sprintf("%s%s; %s", prefix, did, p.state())
			}
			if got != want[i] {
				t.Fatalf("seed %d: the simulation has\n%s\nbut the last line on the kernel is\n%s", seed,
					strings.Join(want[max(i-8, 0):i+1], "\n"), got)
			}
		}
		p.closeAll()
	}
}

// program makes random calls on descriptors that do not block.
type program struct {
	rng   *rand.Rand
	files []*file
	count int
}

type file struct {
	fd   int
	name string
	// kind is "listener", "closed" for a port without a listener, "tcp", "udp", "timer" or "signals".
	kind string
	addr unix.Sockaddr
}

func (p *program) add(kind string, fd int) *file {
	p.count++
	f := &file{fd: fd, kind: kind, name: fmt.Sprint(kind, p.count)}
	p.files = append(p.files, f)
	return f
}

// pick returns a file of one of the kinds, or nil.
func (p *program) pick(kinds ...string) *file {
	some := slices.DeleteFunc(slices.Clone(p.files),
		func(f *file) bool { return !slices.Contains(kinds, f.kind) })
	if len(some) == 0 {
		return nil
	}
	return some[p.rng.IntN(len(some))]
}

func (p *program) close(f *file) {
	_ = unix.Close(f.fd)
	p.files = slices.DeleteFunc(p.files, func(o *file) bool { return o == f })
}

func (p *program) closeAll() {
	for len(p.files) > 0 {
		p.close(p.files[0])
	}
}

func (p *program) bound(kind string, socketType int) *file {
	f := p.add(kind, must(unix.Socket(unix.AF_INET, socketType|unix.SOCK_NONBLOCK, 0)))
	// With its own address, no socket can get the port of one that was closed.
	_ = unix.Bind(f.fd, &unix.SockaddrInet4{Addr: [4]byte{127, 9, 9, byte(p.count)}})
	f.addr = must(unix.Getsockname(f.fd))
	return f
}

// step makes a call, and returns it with its result.
func (p *program) step() string {
	for {
		type step struct {
			name  string
			kinds []string // of the file that it needs; nil for none
			do    func(*file) any
		}
		tcp, udp, timer := []string{"tcp"}, []string{"udp"}, []string{"timer"}
		steps := []step{
			{"listen", nil, p.listen},
			{"bind", nil, func(*file) any { return p.bound("closed", unix.SOCK_STREAM).name }},
			{"bind udp", nil, func(*file) any { return p.bound("udp", unix.SOCK_DGRAM).name }},
			{"bind again", []string{"listener", "closed"}, bindAgain},
			{"connect", []string{"listener"}, p.connect},
			{"connect", []string{"listener", "closed"}, p.connect},
			{"accept", []string{"listener"}, p.accept}, {"accept", []string{"listener"}, p.accept},
			{"write", tcp, p.write}, {"write", tcp, p.write}, {"read", tcp, p.read}, {"read", tcp, p.read},
			{"shutdown", tcp, func(f *file) any { return unix.Shutdown(f.fd, unix.SHUT_WR) }},
			{"error", tcp, socketError}, {"duplicate", []string{"listener", "tcp", "udp"}, duplicate},
			{"close", []string{"listener", "tcp", "udp"}, func(f *file) any { p.close(f); return nil }},
			{"abort", tcp, p.abort}, {"send", udp, p.send}, {"receive", udp, p.read},
			{"timer", nil, p.addTimer}, {"read timer", timer, p.read},
			{"raise", nil, p.raise}, {"read signals", []string{"signals"}, p.readSignals},
		}
		s := steps[p.rng.IntN(len(steps))]
		if f := p.pick(s.kinds...); s.kinds == nil {
			return fmt.Sprint(s.name, ": ", s.do(nil))
		} else if f != nil {
			return fmt.Sprint(s.name, " ", f.name, ": ", s.do(f))
		}
	}
}

func (p *program) listen(*file) any {
	return unix.Listen(p.bound("listener", unix.SOCK_STREAM).fd, unix.SOMAXCONN)
}

func bindAgain(f *file) any {
	fd := must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	defer func() { _ = unix.Close(fd) }()
	return unix.Bind(fd, f.addr)
}

func (p *program) connect(to *file) any {
	f := p.add("tcp", must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)))
	_ = unix.SetsockoptInt(f.fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	err := unix.Connect(f.fd, to.addr)
	if to.kind == "closed" { // as every client does
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLOUT}}, 10_000)
		defer p.close(f)
		return fmt.Sprint(err, socketError(f))
	}
	return err
}

func (p *program) accept(f *file) any {
	fd, _, err := unix.Accept4(f.fd, unix.SOCK_NONBLOCK)
	if err == nil {
		_ = unix.SetsockoptInt(p.add("tcp", fd).fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	}
	return err
}

func (p *program) data() []byte {
	return slices.Repeat([]byte{byte(p.rng.Uint32())}, 1+p.rng.IntN(1000))
}

// write closes a connection that it finds broken. A write may report a reset with either error.
func (p *program) write(f *file) any {
	n, err := unix.SendmsgN(f.fd, p.data(), nil, nil, unix.MSG_NOSIGNAL)
	if err == unix.EPIPE || err == unix.ECONNRESET {
		p.close(f)
		return "broken"
	}
	return fmt.Sprint(n, err)
}

func (p *program) read(f *file) any {
	b := make([]byte, 1+p.rng.IntN(1500))
	n, err := unix.Read(f.fd, b)
	return fmt.Sprint(n, err, crc32.ChecksumIEEE(b))
}

func (p *program) send(f *file) any { return unix.Sendto(f.fd, p.data(), 0, p.pick("udp").addr) }

func (p *program) abort(f *file) any {
	defer p.close(f)
	return unix.SetsockoptLinger(f.fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
}

// socketError returns the pending error. EPIPE only repeats that the peer has closed.
func socketError(f *file) any {
	errno := unix.Errno(must(unix.GetsockoptInt(f.fd, unix.SOL_SOCKET, unix.SO_ERROR)))
	if errno == unix.EPIPE {
		errno = 0
	}
	return errno
}

func duplicate(f *file) any {
	old := f.fd
	f.fd = must(unix.Dup(old))
	return unix.Close(old)
}

// addTimer creates a timer that expires at once, or in an hour.
func (p *program) addTimer(*file) any {
	f := p.add("timer", must(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK)))
	d := []time.Duration{1, time.Hour}[p.rng.IntN(2)]
	return unix.TimerfdSettime(f.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
}

// signalMask has the signals of [program.raise]. Only the second is queued if it is pending.
func signalMask() *unix.Sigset_t {
	return &unix.Sigset_t{Val: [16]uint64{1<<(unix.SIGUSR2-1) | 1<<(realTimeSignal-1)}}
}

const realTimeSignal unix.Signal = 40

// raise sends the thread a signal that it blocks. The first call also creates a signalfd.
func (p *program) raise(*file) any {
	s := []unix.Signal{unix.SIGUSR2, realTimeSignal}[p.rng.IntN(2)]
	err := unix.Tgkill(unix.Getpid(), unix.Gettid(), s)
	if p.pick("signals") == nil {
		p.add("signals", must(unix.Signalfd(-1, signalMask(), unix.SFD_NONBLOCK)))
	}
	return err
}

func (p *program) readSignals(f *file) any {
	const size = 128
	b := make([]byte, p.rng.IntN(4*size))
	n, err := unix.Read(f.fd, b)
	text := fmt.Sprint(n, err)
	for record := range slices.Chunk(b[:max(n, 0)], size) {
		var info unix.SignalfdSiginfo
		must(binary.Decode(record, binary.NativeEndian, &info))
		text += fmt.Sprint(" ", info.Signo, info.Code, int(info.Pid) == unix.Getpid())
	}
	return text
}

// state returns which files poll and select call readable, and what the connections hold.
func (p *program) state() string {
	var text strings.Builder
	for _, f := range p.files {
		if f.kind == "closed" {
			continue
		}
		var set unix.FdSet
		set.Set(f.fd)
		fds := []unix.PollFd{{Fd: int32(f.fd), Events: unix.POLLIN | unix.POLLRDHUP}}
		_, _ = unix.Poll(fds, 0)
		if n, _ := unix.Select(f.fd+1, &set, nil, nil, &unix.Timeval{}); n <= 0 && fds[0].Revents == 0 {
			continue
		}
		fmt.Fprintf(&text, "%s %t %#x", f.name, set.IsSet(f.fd),
			fds[0].Revents&(unix.POLLIN|unix.POLLRDHUP))
		if f.kind == "tcp" || f.kind == "udp" {
			unread := must(unix.IoctlGetUint32(f.fd, unix.TIOCINQ))
			_, err := unix.Getpeername(f.fd)
			fmt.Fprint(&text, " ", unread, " ", err)
		}
		text.WriteString(", ")
	}
	return text.String()
}
