package compose

import (
	"fmt"
	"strings"
	"testing"
)

func TestADockerfileStatesPortsAndVolumes(t *testing.T) {
	const stages = `ARG DIR=/state
FROM --platform=linux/amd64 golang AS build
EXPOSE 6060
FROM scratch as base
  # EXPOSE 1
env PORT=8443
expose ${PORT}/tcp 53/udp \
  # a comment inside an instruction
  ${OTHER:-9000}
FROM base
VOLUME ["$DIR", "/logs"]
`
	for _, tc := range []struct{ text, target, want string }{
		{stages, "", "[8443 9000] [/state /logs]"},
		{strings.ReplaceAll(stages, "\n", "\r\n"), "", "[8443 9000] [/state /logs]"},
		{stages, "build", "[6060] []"},
		{"FROM x AS Base\nEXPOSE 1\nFROM bASE AS App\nEXPOSE 2\nFROM y", "app", "[1 2] []"},
		{"FROM x\nEXPOSE 1\nRUN <<A python3 && cat <<-'B'\nfrom os import path\nA\nexpose 2\n\tB\n" +
			"RUN echo $((1 << 3))\nVOLUME /a", "", "[1] [/a]"},
		{"FROM\nFROM --x\nVOLUME /a /b\nEXPOSE 99999 x\nWORKDIR", "", "[] [/a /b]"},
	} {
		o := OutlineOfDockerfile(tc.text, tc.target)
		var volumes []string
		for _, d := range o.Directories {
			volumes = append(volumes, d.Path)
		}
		if got := fmt.Sprint(o.Ports, volumes); got != tc.want {
			t.Errorf("got %s, want %s for the stage %q of\n%s", got, tc.want, tc.target, tc.text)
		}
	}
}
