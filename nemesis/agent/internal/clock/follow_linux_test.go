//go:build amd64 || arm64

package clock

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// A process may call exec while the agent waits for it to stop. A call into the pages that it had
// before would kill it.
func TestLostPatchIsNotUsed(t *testing.T) {
	before, after := newVictim(t), newVictim(t)
	skew := wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}}
	before.skew(skew)
	p := *before.c.patches[before.key]
	after.c.setPatch(after.key, &p)
	if err := after.c.readOne(t.Context(), after.key, &wire.Clocks{}); !errors.Is(err, errPatchLost) {
		t.Errorf("read: got %v, want %v", err, errPatchLost)
	}
	p.diverted = false
	err := after.c.set(t.Context(), after.key, skew, &wire.Clocks{})
	if !errors.Is(err, errPatchLost) {
		t.Errorf("skew: got %v, want %v", err, errPatchLost)
	}
	wall, _, _ := after.look()
	wantAhead(t, "afterwards", wall, 0)
}

// Some kernels link their vDSO for a fixed address; its symbols are then absolute addresses.
func TestVDSOLinkedForFixedAddress(t *testing.T) {
	all, err := regions(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(all, func(r region) bool { return r.name == "[vdso]" })
	if at < 0 {
		t.Skip("there is no vDSO here")
	}
	mem, err := os.Open("/proc/self/mem")
	if err != nil {
		t.Fatal(err)
	}
	defer mem.Close()
	image := make([]byte, all[at].to-all[at].from)
	if _, err := mem.ReadAt(image, int64(all[at].from)); err != nil {
		t.Fatal(err)
	}
	const base, linked = 0x7fff00000000, 0xffffffffff700000
	usual, err := parseVDSO(base, image)
	if err != nil {
		t.Fatal(err)
	}
	want, _, err := usual.entries()
	if err != nil {
		t.Fatal(err)
	}
	fixed, err := parseVDSO(base, relink(t, image, linked))
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := fixed.entries()
	if err != nil || len(got) != len(want) || got[0].addr != want[0].addr {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	for cut := 0; cut < len(image); cut += 64 { // a truncated image must not cause a panic
		if v, err := parseVDSO(base, image[:cut]); err == nil {
			_, _, _ = v.entries()
		}
	}
}

// relink returns the image as if it were linked for the address to.
func relink(t *testing.T, image []byte, to uint64) []byte {
	t.Helper()
	image = bytes.Clone(image)
	file, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		t.Fatal(err)
	}
	move := func(at uint64) {
		binary.LittleEndian.PutUint64(image[at:], binary.LittleEndian.Uint64(image[at:])+to)
	}
	headers, size := binary.LittleEndian.Uint64(image[0x20:]), uint64(56)
	for i := range file.Progs {
		move(headers + uint64(i)*size + 0x10) // p_vaddr
	}
	symbols := file.SectionByType(elf.SHT_DYNSYM)
	for at := symbols.Offset + elf.Sym64Size; at < symbols.Offset+symbols.Size; at += elf.Sym64Size {
		move(at + 8) // st_value
	}
	return image
}
