package deploy

import (
	"encoding/json"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

// File is a regular file, a directory or a symbolic link in a container.
type File struct {
	Path string
	Mode fs.FileMode
	// Content is the content of a regular file, or the target of a link.
	Content string
	// Copied reports that the file comes from [Service.Copies], and not from the Compose file itself.
	Copied bool
	// Secret reports that the content must not be saved.
	Secret bool `json:",omitempty"`
}

// fileFields is a File without its methods.
type fileFields File

// savedFile is the JSON of a File. A string in JSON cannot hold every content.
type savedFile struct {
	fileFields
	Bytes []byte `json:",omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (f File) MarshalJSON() ([]byte, error) {
	saved := savedFile{fileFields: fileFields(f)}
	if !utf8.ValidString(f.Content) {
		saved.Content, saved.Bytes = "", []byte(f.Content)
	}
	return json.Marshal(saved)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (f *File) UnmarshalJSON(data []byte) error {
	var saved savedFile
	err := json.Unmarshal(data, &saved)
	*f = File(saved.fileFields)
	f.Content += string(saved.Bytes)
	return err
}

// IsBinary reports whether the content is not text.
func (f File) IsBinary() bool { return strings.Contains(f.Content, "\x00") }

// FilesAt returns files with dir before their paths.
func FilesAt(dir string, files []File) []File {
	files = slices.Clone(files)
	for i, f := range files {
		files[i].Path = path.Join(dir, f.Path)
	}
	return files
}
