package history

import (
	"cmp"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"io"
	"math"
	"path"
	"strings"
)

// Build identifies a program that nodes ran. Unknown fields are empty.
type Build struct {
	// Version is what the store reports, or else the version in the program or the tag of its image.
	Version string `json:"version,omitempty"`
	// Revision is the commit that the program was built from; Modified reports that the sources
	// had been changed since.
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	// Digest is "sha256:" with the digest of the executable, or the ID of an image that raftcheck did
	// not build. Two builds with the same digest are the same program.
	Digest string `json:"digest,omitempty"`
	// Content is a second digest, which covers an image's layers and configuration. It is set only if
	// Digest is an image ID. [Build.Same] needs it because equal images can have different IDs: with
	// the containerd image store, even a cached build gets a new ID.
	Content string `json:"content,omitempty"`
	// Kept says where a copy of the build is kept on the machine of the run. It is a file path, an
	// image reference or an image ID. Unlike the path or tag that the user gave, it never refers to
	// another build later.
	Kept string `json:"kept,omitempty"`
}

// ReadBuild identifies an executable. Only Go programs contain a version and a revision.
func ReadBuild(program io.ReaderAt) (b Build, err error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(program, 0, math.MaxInt64)); err != nil {
		return b, err
	}
	b.Digest = fmt.Sprintf("sha256:%x", sum.Sum(nil))
	if info, err := buildinfo.Read(program); err == nil { // it is a Go program
		b.setFromBuildInfo(info)
	}
	return b, nil
}

func (b *Build) setFromBuildInfo(info *buildinfo.BuildInfo) {
	if info.Main.Version != "(devel)" {
		b.Version = info.Main.Version
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Revision = s.Value
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
}

// ImageBuild returns the Build of an image. The tag in ref serves as the version. The ID serves as
// the digest, and also as Kept, since the engine can find the image by its ID.
func ImageBuild(ref, id string) Build {
	ref, _, _ = strings.Cut(ref, "@")
	_, tag, _ := strings.Cut(path.Base(ref), ":")
	return Build{Version: tag, Digest: id, Kept: id}
}

// shortHashLen is the number of digits of a revision or a digest that [Build.String] shows.
const shortHashLen = 12

// String returns the build in one line, with shortened hashes; "" if nothing is known.
func (b Build) String() string {
	var parts []string
	// An image may be tagged with the beginning of its digest. Omit such a version, since the digest
	// is printed below.
	isDigest := len(b.Version) >= shortHashLen && strings.Contains(b.Digest, ":"+b.Version)
	if b.Version != "" && !isDigest {
		parts = append(parts, b.Version)
	}
	if b.Revision != "" {
		revision := "revision " + b.Revision[:min(shortHashLen, len(b.Revision))]
		if b.Modified {
			revision += ", modified"
		}
		parts = append(parts, revision)
	}
	if algorithm, digest, _ := strings.Cut(b.Digest, ":"); digest != "" {
		parts = append(parts, fmt.Sprintf("%s:%s", algorithm, digest[:min(shortHashLen, len(digest))]))
	}
	return strings.Join(parts, ", ")
}

// Same reports whether b and other are the same program, as far as that is known.
func (b Build) Same(other Build) bool {
	if b.Digest != "" && other.Digest != "" {
		return b.Digest == other.Digest || b.Content != "" && b.Content == other.Content
	}
	return cmp.Or(b.Revision, b.Version) == cmp.Or(other.Revision, other.Version)
}
