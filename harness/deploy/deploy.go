// Package deploy describes the containers of a cluster as a Compose file does: the nodes, and the
// other services that they need. Package compose reads such a description, the driver for system
// files passes it on, and the runtime creates the containers.
package deploy

import (
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Cluster is the services of a cluster. It is immutable.
type Cluster struct {
	// Nodes are the services that faults target, in the order n1, n2 and so on.
	Nodes []Service
	// Counts has the number of nodes of each kind. The nodes of a kind have the same image or build.
	Counts []int
	// Others are the services that are started, but that no fault targets.
	Others []Service
	// Subnets are the subnets that the file gives its networks; see [ReplaceSubnets].
	Subnets []netip.Prefix
	// Notes say how a run differs from the cluster that Compose would start.
	Notes []string
	// FromCaller has the variables that the files take from the environment or from .env.
	FromCaller []Variable
	// Unset is the note on the variables that the files use and that are not set, or "".
	Unset string
}

// Of returns the cluster of a system, or nil if no Compose file describes the system.
func Of(system any) *Cluster {
	if s, ok := system.(interface{ Deployment() *Cluster }); ok {
		return s.Deployment()
	}
	return nil
}

// HasOwnBuild reports whether the node with an index runs another build than the first node.
func (c *Cluster) HasOwnBuild(index int) bool {
	return index >= 0 && index < len(c.Nodes) && !c.Nodes[index].SameBuild(c.Nodes[0])
}

// NodeNames returns [Service.Name] for each node.
func (c *Cluster) NodeNames() (names []string) {
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// OtherIDs returns the names by which a partition refers to [Cluster.Others]. c may be nil.
func OtherIDs[ID ~string](c *Cluster) (ids []ID) {
	if c != nil {
		for _, s := range c.Others {
			ids = append(ids, ID("service "+s.Name))
		}
	}
	return ids
}

// NodeAliases returns [Service.Aliases] for each node.
func (c *Cluster) NodeAliases() (aliases [][]string) {
	for _, n := range c.Nodes {
		aliases = append(aliases, n.Aliases)
	}
	return aliases
}

// Service describes a container.
type Service struct {
	// Name is unique, and is a host name of the container. It is Origin, the name of the service in
	// the file, followed by -1, -2 and so on if that service has several replicas.
	Name, Origin string
	// Image names the image, unless Build is set.
	Image string
	Build *Build
	// Entrypoint and Command replace those of the image unless they are nil.
	Entrypoint, Command []string
	Env                 map[string]string
	User, WorkDir       string
	// FromEnvFile names the variables in Env that come from an env_file. They are not saved.
	FromEnvFile []string
	Process

	Hostname, Domain string
	// Aliases are all names under which other services find this service.
	Aliases []string
	// Addrs are the fixed addresses that the file gives the service; see [ReplaceAddrs].
	Addrs []netip.Addr
	// Hosts are further lines for /etc/hosts, as "name:address".
	Hosts []string
	// Ports are the TCP ports in the container that the file publishes or exposes.
	Ports []int

	// Data is the path of the node's data, which disk faults affect. DataVolume is the name under
	// which other services may mount that directory.
	Data, DataVolume string
	// DataHidesImage is [Volume.HidesImage] for the data.
	DataHidesImage bool
	// Volumes are the other volumes, which each run creates anew.
	Volumes []Volume
	// Tmpfs has the mount options of temporary file systems, by path.
	Tmpfs map[string]string
	// Files are copied into the container before it starts.
	Files []File
	// Copies are the paths on the host from which files were read. SecretCopies are the paths among
	// them that hold secrets.
	Copies, SecretCopies []string

	// ReadOnly makes the root file system read-only.
	ReadOnly        bool
	CapAdd, CapDrop []string

	// Needs has the state that each other service must reach before this service starts.
	Needs map[string]Condition
	// Health is nil if the health check of the image applies.
	Health *Health
	// Restarts says that the service is started again if it fails.
	Restarts bool
}

// SameBuild reports whether two services have the same image or build.
func (s Service) SameBuild(other Service) bool {
	return s.Image == other.Image && reflect.DeepEqual(s.Build, other.Build)
}

// Process has further settings of a container's process. Zero values mean the engine's defaults.
type Process struct {
	Groups    []string
	Ulimits   []Ulimit
	ShmBytes  int64
	OpenStdin bool
}

// Ulimit is a limit of setrlimit(2), such as nofile.
type Ulimit struct {
	Name       string
	Soft, Hard int64
}

// Build says how an image is built.
type Build struct {
	// Context is a directory, and Dockerfile is a path relative to it.
	Context, Dockerfile string
	Target              string
	Args                map[string]*string
}

// Volume is a volume with the path at which it is mounted. Services share a volume by its name.
type Volume struct {
	Name, Path string
	ReadOnly   bool
	// HidesImage keeps the files that the image has at Path out of the volume.
	HidesImage bool
	// Files are the first content of the volume, with paths relative to it.
	Files []File
}

// IsBelow reports whether a clean path is inside dir, which may be empty for no directory.
func IsBelow(name, dir string) bool { return dir != "" && strings.HasPrefix(name, dir+"/") }

// Condition is a state of a service.
type Condition string

// The conditions, by their names in Compose files.
const (
	Started   Condition = "service_started"
	Healthy   Condition = "service_healthy"
	Completed Condition = "service_completed_successfully"
)

// Health is a command that succeeds in a container whose service is ready.
type Health struct {
	// Test begins with CMD, CMD-SHELL or NONE. If it is empty, the test of the image applies.
	Test []string
	// Limit is how long the service may take to become healthy.
	Limit time.Duration
	// Timeout ends one attempt of the test; 0 if the timeout of the image applies.
	Timeout time.Duration `json:",omitempty"`
}

// addresses matches IPv4 addresses in text.
var addresses = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+`)

// ReplaceAddrs replaces each IPv4 address in text that is a key of replacements. Docker gives a
// subnet to only one network at a time, so concurrent runs cannot use the fixed addresses of a
// Compose file.
func ReplaceAddrs(text string, replacements map[netip.Addr]netip.Addr) string {
	if len(replacements) == 0 {
		return text
	}
	return addresses.ReplaceAllStringFunc(text, func(found string) string {
		if old, err := netip.ParseAddr(found); err == nil && replacements[old].IsValid() {
			return replacements[old].String()
		}
		return found
	})
}

// subnets matches IPv4 subnets in text.
var subnets = regexp.MustCompile(addresses.String() + `/\d+`)

// ReplaceSubnets returns text with another subnet in place of the old subnets.
func ReplaceSubnets(text string, old []netip.Prefix, replacement netip.Prefix) string {
	if len(old) == 0 {
		return text
	}
	return subnets.ReplaceAllStringFunc(text, func(found string) string {
		if p, err := netip.ParsePrefix(found); err == nil && slices.Contains(old, p) {
			return replacement.String()
		}
		return found
	})
}
