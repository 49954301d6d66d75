package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/internal/deploy"
)

// replica is one container of a service.
type replica struct {
	types.ServiceConfig
	number int // from 1
}

func replicasOf(s types.ServiceConfig) (all []replica) {
	for i := range min(s.GetScale(), maxReplicas) {
		all = append(all, replica{s, i + 1})
	}
	return all
}

// maxReplicas bounds the containers of one service.
const maxReplicas = 32

// name returns [deploy.Service.Name].
func (c replica) name() string {
	if c.GetScale() == 1 {
		return c.Name
	}
	return fmt.Sprintf("%s-%d", c.Name, c.number)
}

// convert returns the container of a replica. data is [deploy.Service.Data].
func (r *reader) convert(c replica, data string) deploy.Service {
	p, from := r.project, c.ServiceConfig
	s := deploy.Service{
		Name: c.name(), Origin: from.Name, Data: data,
		Image: from.Image, Entrypoint: from.Entrypoint, Command: from.Command,
		Env: map[string]string{}, User: from.User, WorkDir: from.WorkingDir,
		Hostname: cmp.Or(from.Hostname, c.name()), Hosts: from.ExtraHosts.AsList(":"),
		ReadOnly: from.ReadOnly, CapAdd: from.CapAdd, CapDrop: from.CapDrop,
		Needs: map[string]deploy.Condition{}, Health: healthOf(from.HealthCheck),
		Restarts: from.Restart != "" && from.Restart != types.RestartPolicyNo,
	}
	if b := from.Build; b != nil {
		s.Image = "" // it only names the result
		s.Build = &deploy.Build{Context: b.Context, Dockerfile: b.Dockerfile, Target: b.Target,
			Args: b.Args}
	}
	for name, value := range from.Environment {
		if value != nil {
			s.Env[name] = *value
		}
	}
	for name, d := range from.DependsOn {
		for _, other := range replicasOf(p.Services[name]) {
			s.Needs[other.name()] = deploy.Condition(d.Condition)
		}
	}
	s.Aliases, s.Addrs = namesOf(p, c)
	s.FromEnvFile = fromEnvFile(r.written, s)
	err := refusals(from)
	if _, taken := p.Services[s.Name]; taken && s.Name != s.Origin {
		err = fmt.Errorf("a replica would have the name of the service %s; rename either service", s.Name)
	}
	if err == nil {
		err = errors.Join(addMounts(&s, from), addConfigs(&s, p, from))
	}
	r.check(from.Name, err)
	return s
}

// namesOf returns the names and the fixed addresses of a service on all its networks.
func namesOf(p *types.Project, s replica) (names []string, addrs []netip.Addr) {
	names = []string{s.Name, s.name(), s.ContainerName, s.Hostname}
	if s.Hostname != "" && s.DomainName != "" {
		names = append(names, s.Hostname+"."+s.DomainName)
	}
	for _, network := range slices.Sorted(maps.Keys(s.Networks)) {
		if n := s.Networks[network]; n != nil {
			names = append(names, n.Aliases...)
			if a, err := netip.ParseAddr(n.Ipv4Address); err == nil {
				addrs = append(addrs, a)
			}
		}
	}
	for _, other := range p.Services {
		for _, link := range other.Links {
			if alias, found := strings.CutPrefix(link, s.Name+":"); found {
				names = append(names, alias)
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(n string) bool { return n == "" }), addrs
}

// healthOf returns a health check, with the time after which Docker would give up at the latest.
func healthOf(h *types.HealthCheckConfig) *deploy.Health {
	if h == nil {
		return nil
	}
	if h.Disable {
		return &deploy.Health{Test: []string{"NONE"}}
	}
	duration := func(d *types.Duration, usual time.Duration) time.Duration {
		if d == nil {
			return usual
		}
		return time.Duration(*d)
	}
	retries := uint64(3)
	if h.Retries != nil {
		retries = *h.Retries
	}
	each := duration(h.Interval, 30*time.Second) + duration(h.Timeout, 30*time.Second)
	return &deploy.Health{Test: h.Test,
		Limit: duration(h.StartPeriod, 0) + time.Duration(retries)*each}
}

// refusals returns an error that names the keys of a service that cannot be honoured, or nil.
func refusals(s types.ServiceConfig) error {
	var all []string
	refuse := func(bad bool, what string) {
		if bad {
			all = append(all, what)
		}
	}
	refuse(s.Privileged, "privileged")
	refuse(s.NetworkMode != "" && s.NetworkMode != "bridge", "network_mode: "+s.NetworkMode)
	refuse(s.Pid != "", "pid: "+s.Pid)
	refuse(!slices.Contains([]string{"", "private", "shareable"}, s.Ipc), "ipc: "+s.Ipc)
	refuse(s.Uts != "", "uts: "+s.Uts)
	refuse(s.UserNSMode != "", "userns_mode: "+s.UserNSMode)
	refuse(len(s.Devices)+len(s.Gpus) > 0, "devices")
	refuse(len(s.VolumesFrom) > 0, "volumes_from")
	refuse(s.UseAPISocket, "use_api_socket")
	refuse(s.Provider != nil, "provider")
	refuse(len(s.PreStart)+len(s.PostStart) > 0, "pre_start and post_start")
	refuse(s.GetScale() > maxReplicas, fmt.Sprintf("more than %d replicas", maxReplicas))
	for _, c := range s.CapAdd {
		refuse(breaksIsolation(c), "cap_add: "+c)
	}
	for _, v := range s.Volumes {
		refuse(v.Type == types.VolumeTypeBind && strings.HasSuffix(v.Source, ".sock"),
			"the socket "+v.Source+" under volumes")
		refuse(!slices.Contains([]string{types.VolumeTypeBind, types.VolumeTypeVolume,
			types.VolumeTypeTmpfs}, v.Type), "a volume of the type "+v.Type)
		refuse(v.Volume != nil && v.Volume.Subpath != "", "subpath under volumes")
	}
	for _, line := range s.ExtraHosts.AsList(":") {
		refuse(strings.HasSuffix(line, ":host-gateway"), "host-gateway under extra_hosts")
	}
	if b := s.Build; b != nil {
		refuse(!filepath.IsAbs(b.Context), "a build context that is not a directory")
		refuse(b.DockerfileInline != "", "build.dockerfile_inline")
		refuse(len(b.Secrets)+len(b.SSH)+len(b.AdditionalContexts) > 0,
			"build.secrets, build.ssh and build.additional_contexts")
	}
	if len(all) == 0 {
		return nil
	}
	return fmt.Errorf("an isolated run cannot honour %s; remove that, or override it in a second "+
		"file under compose.file", strings.Join(all, ", "))
}

// breaksIsolation reports whether a capability lets a node undo faults or change the machine.
func breaksIsolation(capability string) bool {
	return slices.Contains([]string{"ALL", "NET_ADMIN", "SYS_ADMIN", "SYS_MODULE", "SYS_TIME",
		"SYS_BOOT", "SYS_RAWIO", "BPF", "DAC_READ_SEARCH", "MAC_ADMIN", "MAC_OVERRIDE"},
		strings.TrimPrefix(strings.ToUpper(capability), "CAP_"))
}
