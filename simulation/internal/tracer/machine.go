//go:build linux && amd64

package tracer

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/simulation/internal/network"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

const (
	// machineNamespaces are the namespaces that each machine has.
	machineNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWIPC |
		unix.CLONE_NEWUTS
	// uptime is what the monotonic clocks show at the beginning.
	uptime = 1000 * time.Second
)

// machine is a sandbox with one CPU, its clocks, and its address.
type machine struct {
	*tracer
	name string
	dir  string // in the tracer's home
	disk sandbox.Disk
	// init is process 1, which never runs. It keeps the namespaces, and adopts orphans.
	init *process
	// inet is a socket in its network namespace, for questions about its devices.
	inet int
	// container is nil unless it runs an image, and root is where that is mounted.
	container *container
	root      string

	host            *network.Host
	wall, monotonic *world.Clock
	cpuTime         time.Duration
	// random is what programs get, and diskRandom decides how long syncs take.
	random, diskRandom *rand.Rand
	syncs              uint64
	// inodes replaces the numbers of files by numbers in the order of their first use.
	inodes map[[2]uint64]uint64

	processes    []*process
	futexWaiters []*thread
	scheduler
	node
}

// newMachine creates a machine. If dataDir is set, it is the machine's data directory.
func (tr *tracer) newMachine(args sandbox.CreateArgs, dataDir string) (*machine, error) {
	tr.machinesNamed[args.Name]++
	name := fmt.Sprintf("%s-%d", args.Name, tr.machinesNamed[args.Name])
	m := &machine{tracer: tr, name: args.Name, dir: filepath.Join(homeDir, name),
		wall:      tr.world.NewClock(time.Duration(tr.cfg.Start.UnixNano())),
		monotonic: tr.world.NewClock(uptime), inodes: map[[2]uint64]uint64{},
		random: tr.world.Stream("random " + name), diskRandom: tr.world.Stream("disk " + name)}
	m.disk = sandbox.Disk(filepath.Join(m.dir, "disk"))
	m.scheduler = newScheduler(tr.world.Stream("threads "+name), tr.main == nil)
	spec := args.Spec
	spec.Root, spec.Disk = filepath.Join(m.dir, "root"), m.disk
	spec.Writable = map[string]string{vdsoInside: vdsoFile}
	maps.Copy(spec.Writable, args.Writable)
	// With its own file system, its free space does not depend on other machines.
	check(errors.Join(os.Mkdir(m.dir, 0o755), unix.Mount("raftcheck", m.dir, "tmpfs", 0, "size=16g"),
		os.Mkdir(spec.Root, 0o755), m.disk.Wipe()))
	if dataDir != "" {
		check(unix.Mount(dataDir, m.disk.DataDir(), "", unix.MS_BIND, ""))
	}
	if err := m.build(spec, args.Addr); err != nil {
		return nil, err
	}
	m.host = tr.network.AddHost(name, args.Addr)
	if dataDir == "" {
		tr.watchFiles(m.init.pid)
	}
	return m, nil
}

// build creates the namespaces of the machine, and its process 1.
func (m *machine) build(spec sandbox.Spec, addr netip.Addr) error {
	defer m.goHome()
	check(unix.Unshare(machineNamespaces))
	init := m.adopt(must(fork("/proc/self/exe", "/", sandbox.Process{Argv: []string{"init"}}, nil,
		nil)))
	m.init = init.process
	defer init.Patch(init.Regs.Rip, syscallCode)()
	// With SIG_IGN for SIGCHLD, the kernel removes the orphans that have ended.
	init.mustInject(init.Regs.Rip, unix.SYS_RT_SIGACTION, uint64(unix.SIGCHLD),
		init.push(string(tracee.Bytes([]uint64{1, 0, 0, 0}))), 0, sigsetSize)
	err := sandbox.Build(spec, func(target string) error { // only its members can mount a namespace
		return init.inject(init.Regs.Rip, unix.SYS_MOUNT, init.push("proc"), init.push(target),
			init.push("proc"), unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, 0).err()
	})
	if err != nil {
		return err
	}
	m.inet = must(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0))
	return m.addDevices(addr)
}

// addDevices creates the devices that programs see when they look for their address. No packet
// ever uses them.
func (m *machine) addDevices(addr netip.Addr) error {
	mac := func(kind byte) net.HardwareAddr { return append([]byte{2, kind}, addr.AsSlice()...) }
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.HardwareAddr = "eth0", mac(0x42)
	if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: attrs, PeerName: "wire0",
		PeerHardwareAddr: mac(0x43)}); err != nil {
		return fmt.Errorf("create a veth pair: %w", err)
	}
	for _, link := range must(netlink.LinkList()) {
		check(netlink.LinkSetUp(link))
	}
	check(netlink.AddrAdd(must(netlink.LinkByName("eth0")), m.deviceAddr(addr)))
	// The kernel notices the carrier in the background.
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(time.Millisecond) {
		if !slices.ContainsFunc(must(netlink.LinkList()), func(l netlink.Link) bool {
			return l.Type() == "veth" && l.Attrs().OperState != netlink.OperUp
		}) {
			return nil
		}
	}
	return errors.New("the device eth0 does not come up")
}

func (m *machine) deviceAddr(a netip.Addr) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: a.AsSlice(),
		Mask: net.CIDRMask(m.cfg.Subnet.Bits(), a.BitLen())}}
}

// enter moves the tracer's thread into the machine, until [tracer.goHome].
func (m *machine) enter() { check(unix.Setns(m.init.pidfd, machineNamespaces)) }

// move gives the machine another address.
func (m *machine) move(to netip.Addr) {
	m.enter()
	defer m.goHome()
	device := must(netlink.LinkByName("eth0"))
	check(errors.Join(netlink.AddrDel(device, m.deviceAddr(m.host.Addr())),
		netlink.AddrAdd(device, m.deviceAddr(to))))
	m.host.Move(to)
}

// remove ends all processes of the machine, and frees what it has.
func (m *machine) remove() {
	m.kill(m.processes...)
	m.host.Remove()
	m.skipLogs()
	m.forgetFiles(m.init.pid)
	m.kill(m.init)
	m.dropContainer(false)
	maps.DeleteFunc(m.volumes, func(_ string, v *volume) bool { return v.users[0] == m })
	check(errors.Join(unix.Close(m.inet), unix.Unmount(m.dir, unix.MNT_DETACH)))
}

// clock returns the clock with an ID, or nil for a clock that counts CPU time.
func (m *machine) clock(id int32) *world.Clock {
	switch id {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_REALTIME_ALARM, unix.CLOCK_TAI:
		return m.wall
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_MONOTONIC_COARSE,
		unix.CLOCK_BOOTTIME, unix.CLOCK_BOOTTIME_ALARM:
		return m.monotonic
	}
	return nil
}

// read returns the time of the clock with an ID.
func (m *machine) read(id int32) time.Duration {
	if c := m.clock(id); c != nil {
		return c.Read()
	}
	return m.cpuTime
}
