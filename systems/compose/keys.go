package compose

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// treatment is what a run does with a key.
type treatment string

const (
	honoured treatment = "honoured"
	noted    treatment = "noted" // the key has no effect, and the run says so
	refused  treatment = "refused"
)

// rule gives the treatment of keys, and of all keys below them.
type rule struct {
	treatment treatment
	// keys are paths in a service, separated by spaces. A path that begins with a slash starts at the
	// top of the file. Paths omit the names that the user chooses.
	keys string
	// remark is for the manual.
	remark string
}

// rules has every key of the Compose specification. The manual's list is made from it.
var rules = []rule{
	{honoured, "/name image command entrypoint environment env_file user group_add working_dir " +
		"stdin_open ulimits shm_size tmpfs cap_drop extends", "as in Compose"},
	{honoured, "build.context build.dockerfile build.target build.args build.tags",
		"also for services that name the resulting image. A context that is a URL is refused"},
	{honoured, "scale deploy.replicas", "up to 32; the replicas are `SERVICE-1`, `SERVICE-2`, ..."},
	{honoured, "profiles", "see `compose.profiles`"},
	{honoured, "hostname domainname container_name links networks.aliases /networks.name expose",
		"names on the run's own network, which replaces all networks. `PROJECT-SERVICE-1` and " +
			"`NAME.NETWORK` resolve too"},
	{honoured, "networks.ipv4_address /networks.ipam.config.subnet", "replaced by the address and " +
		"the subnet of the run, in commands, variables, health checks and copied text files, but not " +
		"in the image"},
	{honoured, "extra_hosts", "`host-gateway` is refused"},
	{honoured, "cap_add", "capabilities that can undo faults, such as `NET_ADMIN`, are refused"},
	{honoured, "network_mode ipc", "modes that share a namespace, or have none, are refused"},
	{honoured, "volumes.type volumes.source volumes.target volumes.read_only volumes.volume.nocopy " +
		"volumes.tmpfs.size volumes.tmpfs.mode volumes.bind.create_host_path /volumes.name",
		"see [Files and volumes](#files-and-volumes). Sockets, and types other than `bind`, `volume` " +
			"and `tmpfs`, are refused"},
	{honoured, "configs.source configs.target configs.mode /configs.name /configs.file " +
		"/configs.content /configs.environment secrets.source secrets.target secrets.mode " +
		"/secrets.name /secrets.file /secrets.content /secrets.environment", "copies"},
	{honoured, "read_only", "unless raftcheck must copy single files into the container, or give " +
		"its volumes to a user other than root"},
	{honoured, "depends_on.condition depends_on.required healthcheck.test healthcheck.disable " +
		"healthcheck.interval healthcheck.timeout healthcheck.retries healthcheck.start_period",
		"the order and the time limit of the first start. A health check runs only while another " +
			"service waits for it. A dependency that is started must succeed"},
	{honoured, "restart deploy.restart_policy.condition", "a node that exits while the cluster " +
		"boots is started again, up to eight times, even after a panic or a failed assertion. " +
		"After the boot, such an exit is a finding"},

	{refused, "privileged pid uts userns_mode devices gpus use_api_socket provider",
		"the run would not be isolated"},
	{refused, "volumes_from volumes.volume.subpath volumes.image pre_start post_start " +
		"build.dockerfile_inline build.secrets build.ssh build.additional_contexts " +
		"/configs.external /secrets.external", "not supported, and the service would lack something"},

	{noted, "cpus cpuset cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime " +
		"cpu_shares mem_limit mem_reservation mem_swappiness memswap_limit oom_kill_disable " +
		"oom_score_adj pids_limit blkio_config storage_opt cgroup cgroup_parent deploy.resources",
		"only faults limit resources"},
	{noted, "init tty attach stop_signal stop_grace_period pre_stop logging log_driver log_opt " +
		"depends_on.restart healthcheck.start_interval deploy.restart_policy.delay " +
		"deploy.restart_policy.max_attempts deploy.restart_policy.window",
		"raftcheck starts and stops the nodes, and reads their output"},
	{noted, "ports dns dns_opt dns_search sysctls mac_address net external_links " +
		"networks.driver_opts networks.gw_priority networks.interface_name networks.ipv6_address " +
		"networks.link_local_ips networks.mac_address networks.priority " +
		"networks.use_service_name_alias /networks.driver /networks.driver_opts /networks.external " +
		"/networks.internal /networks.attachable /networks.enable_ipv4 /networks.enable_ipv6 " +
		"/networks.ipam.driver /networks.ipam.options /networks.ipam.config.gateway " +
		"/networks.ipam.config.ip_range /networks.ipam.config.aux_addresses",
		"the run has its own IPv4 network, and publishes no port"},
	{noted, "volume_driver volumes.consistency volumes.bind.selinux volumes.bind.propagation " +
		"volumes.bind.recursive /volumes.driver /volumes.driver_opts /volumes.external configs.uid " +
		"configs.gid secrets.uid secrets.gid /configs.driver /configs.driver_opts " +
		"/configs.template_driver /secrets.driver /secrets.driver_opts /secrets.template_driver",
		"the run has its own volumes, and copies belong to the user of the service"},
	{noted, "platform pull_policy pull_refresh_after dockerfile build.cache_from build.cache_to " +
		"build.no_cache build.no_cache_filter build.pull build.network build.extra_hosts " +
		"build.isolation build.shm_size build.ulimits build.platforms build.privileged " +
		"build.entitlements build.provenance build.sbom",
		"images are built and pulled with the engine's defaults. To choose, pass `--image`"},
	{noted, "security_opt runtime isolation credential_spec device_cgroup_rules umask",
		"containers have the engine's defaults"},
	{noted, "labels label_file annotations build.labels deploy.labels volumes.volume.labels " +
		"/networks.labels /volumes.labels /configs.labels /secrets.labels develop models /models " +
		"/jobs deploy.mode deploy.placement deploy.endpoint_mode deploy.update_config " +
		"deploy.rollback_config", "they are for other tools"},
}

// treatmentOf returns the treatment of a key, or "" if the keys below it have their own rules.
func treatmentOf(key string) treatment {
	for _, r := range rules {
		if slices.Contains(strings.Fields(r.keys), key) {
			return r.treatment
		}
	}
	return ""
}

// keyOf returns the path of a field in the struct at parent. ok is false if the field is not a key.
func keyOf(parent string, f reflect.StructField) (key string, ok bool) {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	switch {
	case !f.IsExported(), name == "-", f.Name == "Extensions", parent == "" && name == "name":
		return "", false
	case f.Anonymous:
		return parent, true
	case parent == "/" && name == "services":
		return "", true
	case parent == "/" || parent == "":
		return parent + name, true
	}
	return parent + "." + name, true
}

// keysIn returns the sorted keys that are set in v and have the treatment want. key is the path of
// v itself.
func keysIn(v reflect.Value, key string, want treatment) (keys []string) {
	isList := v.Kind() == reflect.Map || v.Kind() == reflect.Slice
	if v.IsZero() || isList && v.Len() == 0 {
		return nil
	}
	switch t := treatmentOf(key); {
	case t == want:
		return []string{key}
	case t != "":
	case v.Kind() == reflect.Pointer:
		return keysIn(v.Elem(), key, want)
	case isList:
		for _, element := range v.Seq2() {
			keys = append(keys, keysIn(element, key, want)...)
		}
	case v.Kind() == reflect.Struct:
		for f, value := range v.Fields() {
			if below, ok := keyOf(key, f); ok {
				keys = append(keys, keysIn(value, below, want)...)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// displayKeys returns keys as the user reads them: /networks.driver becomes networks.*.driver.
func displayKeys(keys []string) (spelled []string) {
	for _, key := range keys {
		if top, found := strings.CutPrefix(key, "/"); found {
			key = strings.Replace(top, ".", ".*.", 1)
		}
		spelled = append(spelled, key)
	}
	return spelled
}

// checkSupported returns an error that names the keys of a service that cannot be honoured, or nil.
func checkSupported(s types.ServiceConfig) error {
	all := keysIn(reflect.ValueOf(s), "", refused)
	refuse := func(bad bool, what string) {
		if bad {
			all = append(all, what)
		}
	}
	refuse(s.NetworkMode != "" && s.NetworkMode != "bridge", "network_mode: "+s.NetworkMode)
	refuse(!slices.Contains([]string{"", "private", "shareable"}, s.Ipc), "ipc: "+s.Ipc)
	refuse(s.GetScale() > maxReplicas, fmt.Sprintf("more than %d replicas", maxReplicas))
	for _, c := range s.CapAdd {
		refuse(breaksIsolation(c), "cap_add: "+c)
	}
	for _, v := range s.Volumes {
		refuse(v.Type == types.VolumeTypeBind && strings.HasSuffix(v.Source, ".sock"),
			"the socket "+v.Source+" under volumes")
		refuse(!slices.Contains([]string{types.VolumeTypeBind, types.VolumeTypeVolume,
			types.VolumeTypeTmpfs}, v.Type), "a volume of the type "+v.Type)
	}
	for _, line := range s.ExtraHosts.AsList(":") {
		refuse(strings.HasSuffix(line, ":host-gateway"), "host-gateway under extra_hosts")
	}
	if b := s.Build; b != nil {
		refuse(!filepath.IsAbs(b.Context), "a build context that is not a directory")
	}
	return unsupportedError(all)
}

// unsupportedError returns an error that names keys or values, or nil if there are none.
func unsupportedError(all []string) error {
	if len(all) == 0 {
		return nil
	}
	return fmt.Errorf("an isolated run does not support %s; remove each such setting, or override "+
		"it in a second file listed in compose.file", strings.Join(all, ", "))
}

// breaksIsolation reports whether a capability lets a node undo faults or change the machine.
func breaksIsolation(capability string) bool {
	return slices.Contains([]string{"ALL", "NET_ADMIN", "SYS_ADMIN", "SYS_MODULE", "SYS_TIME",
		"SYS_BOOT", "SYS_RAWIO", "BPF", "DAC_READ_SEARCH", "MAC_ADMIN", "MAC_OVERRIDE"},
		strings.TrimPrefix(strings.ToUpper(capability), "CAP_"))
}
