package compose

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/harness/deploy"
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

// convert returns the container of a replica, without its mounts. data is [deploy.Service.Data].
func (r *reader) convert(c replica, data string) deploy.Service {
	p, config := r.project, c.ServiceConfig
	s := deploy.Service{
		Name: c.name(), Origin: config.Name, Data: data,
		Image: config.Image, Entrypoint: config.Entrypoint, Command: config.Command,
		Env: map[string]string{}, User: config.User, WorkDir: config.WorkingDir,
		Hostname: cmp.Or(config.Hostname, c.name()), Hosts: config.ExtraHosts.AsList(":"),
		ReadOnly: config.ReadOnly, CapAdd: config.CapAdd, CapDrop: config.CapDrop,
		Needs: map[string]deploy.Condition{}, Health: healthOf(config.HealthCheck),
		Restarts: restarts(config), Domain: config.DomainName, Ports: portsOf(config),
		Process: deploy.Process{Groups: config.GroupAdd, OpenStdin: config.StdinOpen,
			ShmBytes: int64(config.ShmSize)},
	}
	for _, name := range slices.Sorted(maps.Keys(config.Ulimits)) {
		u := config.Ulimits[name]
		s.Ulimits = append(s.Ulimits, deploy.Ulimit{Name: name, Soft: int64(cmp.Or(u.Single, u.Soft)),
			Hard: int64(cmp.Or(u.Single, u.Hard))})
	}
	if b := config.Build; b != nil {
		s.Image = "" // it only names the result
		s.Build = &deploy.Build{Context: b.Context, Dockerfile: b.Dockerfile, Target: b.Target,
			Args: b.Args}
	}
	for name, value := range config.Environment {
		if value != nil {
			s.Env[name] = *value
		}
	}
	for name, d := range config.DependsOn {
		for _, other := range replicasOf(p.Services[name]) {
			s.Needs[other.name()] = deploy.Condition(d.Condition)
		}
	}
	s.Aliases, s.Addrs = namesOf(p, c)
	s.FromEnvFile = fromEnvFile(r.unresolved, s)
	err := checkSupported(config)
	if _, taken := p.Services[s.Name]; taken && s.Name != s.Origin {
		err = fmt.Errorf("a replica would have the name of the service %s; rename one of the "+
			"services", s.Name)
	}
	r.addError(config.Name, err)
	return s
}

// restarts reports whether Compose starts a service again after it failed.
func restarts(s types.ServiceConfig) bool {
	if d := s.Deploy; d != nil && d.RestartPolicy != nil {
		return d.RestartPolicy.Condition != "none"
	}
	return s.Restart != "" && s.Restart != types.RestartPolicyNo
}

// subnetsOf returns the IPv4 subnets of the networks that the services use.
func subnetsOf(p *types.Project) (subnets []netip.Prefix) {
	for _, name := range p.WithoutUnnecessaryResources().NetworkNames() {
		for _, pool := range p.Networks[name].Ipam.Config {
			if subnet, err := netip.ParsePrefix(pool.Subnet); err == nil && subnet.Addr().Is4() {
				subnets = append(subnets, subnet)
			}
		}
	}
	return subnets
}

// namesOf returns the names and the fixed addresses of a service on all its networks.
func namesOf(p *types.Project, s replica) (names []string, addrs []netip.Addr) {
	names = []string{s.Name, s.name(), s.ContainerName, s.Hostname}
	if s.ContainerName == "" { // version 1 of Compose joins the parts with underscores
		names = append(names, fmt.Sprintf("%s-%s-%d", p.Name, s.Name, s.number),
			fmt.Sprintf("%s_%s_%d", p.Name, s.Name, s.number))
	}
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
	names = slices.DeleteFunc(names, func(n string) bool { return n == "" })
	for _, name := range slices.Clone(names) {
		for network := range s.Networks {
			names = append(names, name+"."+p.Networks[network].Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), addrs
}

// healthOf returns a health check, with the time after which Docker would give up at the latest.
func healthOf(h *types.HealthCheckConfig) *deploy.Health {
	if h == nil {
		return nil
	}
	if h.Disable {
		return &deploy.Health{Test: []string{"NONE"}}
	}
	duration := func(d *types.Duration, fallback time.Duration) time.Duration {
		if d == nil {
			return fallback
		}
		return time.Duration(*d)
	}
	retries := uint64(3)
	if h.Retries != nil {
		retries = *h.Retries
	}
	perAttempt := duration(h.Interval, 30*time.Second) + duration(h.Timeout, 30*time.Second)
	return &deploy.Health{Test: h.Test, Timeout: duration(h.Timeout, 0),
		Limit: duration(h.StartPeriod, 0) + time.Duration(retries)*perAttempt}
}
