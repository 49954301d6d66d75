package sandbox

import (
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/moby/sys/user"
	"golang.org/x/sys/unix"
)

// User is the user of a container's processes.
type User struct {
	syscall.Credential
	Home string
	// Capabilities has a bit for each that root has in the container.
	Capabilities uint32
}

func (u User) ids() owner { return owner{int(u.Uid), int(u.Gid)} }

// user looks up the container's user in the files that this thread sees.
func (c *Container) user() (User, error) {
	found, err := user.GetExecUserPath(c.User, &user.ExecUser{Home: "/"}, "/etc/passwd", "/etc/group")
	if err != nil {
		return User{}, fmt.Errorf("look up the user %s: %w", c.User, err)
	}
	added, err := user.GetAdditionalGroupsPath(c.Groups, "/etc/group")
	if err != nil {
		return User{}, fmt.Errorf("look up the groups %s: %w", c.Groups, err)
	}
	u := User{Credential: syscall.Credential{Uid: uint32(found.Uid), Gid: uint32(found.Gid)},
		Home: found.Home, Capabilities: c.capabilities()}
	groups := slices.Sorted(slices.Values(slices.Concat([]int{found.Gid}, found.Sgids, added)))
	for _, id := range slices.Compact(groups) {
		u.Groups = append(u.Groups, uint32(id))
	}
	return u, nil
}

// capabilities returns those of Docker's default capabilities that the container keeps.
func (c *Container) capabilities() (set uint32) {
	for name, bit := range map[string]int{
		"AUDIT_WRITE": unix.CAP_AUDIT_WRITE, "CHOWN": unix.CAP_CHOWN,
		"DAC_OVERRIDE": unix.CAP_DAC_OVERRIDE, "FOWNER": unix.CAP_FOWNER, "FSETID": unix.CAP_FSETID,
		"KILL": unix.CAP_KILL, "MKNOD": unix.CAP_MKNOD, "NET_BIND_SERVICE": unix.CAP_NET_BIND_SERVICE,
		"NET_RAW": unix.CAP_NET_RAW, "SETFCAP": unix.CAP_SETFCAP, "SETGID": unix.CAP_SETGID,
		"SETPCAP": unix.CAP_SETPCAP, "SETUID": unix.CAP_SETUID, "SYS_CHROOT": unix.CAP_SYS_CHROOT,
	} {
		includes := func(listed string) bool {
			listed = strings.TrimPrefix(strings.ToUpper(listed), "CAP_")
			return listed == name || listed == "ALL"
		}
		if !slices.ContainsFunc(c.CapDrop, includes) || slices.ContainsFunc(c.CapAdd, includes) {
			set |= 1 << bit
		}
	}
	return set
}
