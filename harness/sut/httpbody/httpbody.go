// Package httpbody reads the content of HTTP responses. Package net/http finds the end of a body,
// and reports a body that ends before its length or its last chunk. This package adds the content
// codings of RFC 9110, section 8.4, and rejects other bodies that are not the whole content.
package httpbody

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const (
	// MaxBytes is the largest size of a response in bytes, both before and after it is decoded.
	MaxBytes = 64 << 20
	// maxCodings bounds the memory for the decoders of a response.
	maxCodings = 4
)

// ErrTooLarge is the error for a response of more than [MaxBytes] bytes.
var ErrTooLarge = fmt.Errorf("the answer has more than %d MiB", MaxBytes>>20)

// DisableCompression asks for a response without a content coding. A request that does not say so
// accepts every coding (RFC 9110, section 12.5.3).
func DisableCompression(req *http.Request) { req.Header.Set("Accept-Encoding", "identity") }

// EndsAtClose reports whether only the end of the connection marks the end of the body. If the
// server dies, such a body is cut short without a sign (RFC 9112, section 6.3).
func EndsAtClose(resp *http.Response) bool {
	return resp.ProtoMajor == 1 && resp.ContentLength < 0 && len(resp.TransferEncoding) == 0 &&
		resp.Body != http.NoBody
}

// Read returns the decoded content of a response. No error is definite. An error is marked as
// [sut.Unreadable] if a successful response has arrived in full.
func Read(resp *http.Response) ([]byte, error) {
	if err := checkStatus(resp); err != nil {
		return nil, err
	}
	body, err := readAll(resp.Body)
	if err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	unframed := EndsAtClose(resp)
	if len(body) == 0 && !unframed {
		return body, nil // as for HEAD and 304, whose headers describe content that is not sent
	}
	if unframed && firstChunk.Match(body) && bytes.HasSuffix(body, []byte("\r\n0\r\n\r\n")) {
		return nil, sut.Unreadable(errors.New(
			"the answer is in chunks, which need HTTP/1.1 and the header Transfer-Encoding"))
	}
	body, err = Decode(codingsOf(resp), body)
	switch {
	case unframed && (endedEarly(err) || isTruncatedJSON(body)):
		return nil, fmt.Errorf("read the answer: %w", io.ErrUnexpectedEOF)
	case resp.StatusCode/100 == 2:
		return body, sut.Unreadable(err)
	}
	return body, err
}

// firstChunk matches the size of a chunk. In HTTP/1.0, net/http drops Transfer-Encoding and leaves
// the chunks in the body; RFC 9112, section 6.1, calls such a response faulty.
var firstChunk = regexp.MustCompile(`^[[:xdigit:]]+\r\n`)

// Stream returns the decoded content of a response as it arrives. Closing it closes the body.
func Stream(resp *http.Response) (io.ReadCloser, error) {
	content, err := io.Reader(resp.Body), checkStatus(resp)
	if err == nil && resp.Body != http.NoBody {
		content, err = decoders(codingsOf(resp), content)
	}
	if err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	return struct {
		io.Reader
		io.Closer
	}{content, resp.Body}, nil
}

// Decode undoes codings, a list such as the header Content-Encoding holds.
func Decode(codings string, body []byte) ([]byte, error) {
	if codings == "" {
		return body, nil
	}
	content, err := decoders(codings, bytes.NewReader(body))
	if err == nil {
		body, err = readAll(content)
	}
	if err != nil {
		return nil, fmt.Errorf("decode an answer with the encoding %.40q: %w", codings, err)
	}
	return body, nil
}

// checkStatus returns an error if the status says that the body is not what was asked for.
func checkStatus(resp *http.Response) error {
	if resp.StatusCode == http.StatusSwitchingProtocols ||
		resp.StatusCode == http.StatusPartialContent && resp.Header.Get("Content-Range") != "" &&
			resp.Request.Header.Get("Range") == "" {
		return sut.Unreadable(fmt.Errorf("an answer with status %d (%s) is not the whole content",
			resp.StatusCode, http.StatusText(resp.StatusCode)))
	}
	return nil
}

func codingsOf(resp *http.Response) string {
	return strings.Join(resp.Header.Values("Content-Encoding"), ",")
}

// decoders returns a reader that undoes the codings, the last coding first.
func decoders(codings string, r io.Reader) (_ io.Reader, err error) {
	names := strings.Fields(strings.ReplaceAll(strings.ToLower(codings), ",", " "))
	if len(names) > maxCodings {
		return nil, fmt.Errorf("want at most %d encodings", maxCodings)
	}
	for _, name := range slices.Backward(names) {
		switch name {
		case "identity", "none", "utf-8": // servers mistakenly send the last two for plain text
		case "gzip", "x-gzip":
			r, err = gzip.NewReader(r)
		case "deflate":
			r, err = inflate(bufio.NewReader(r))
		case "zstd": // this decoder starts no goroutine, so it need not be closed
			r, err = zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(MaxBytes))
		default:
			err = errors.New("the encoding must be gzip, deflate, zstd or identity")
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// inflate decodes the coding deflate, which some servers send without its zlib header (RFC 9110,
// section 8.4.1.2).
func inflate(r *bufio.Reader) (io.Reader, error) {
	header, err := r.Peek(2)
	switch {
	case err != nil:
		return nil, err
	case header[0]&0x0f == 8 && binary.BigEndian.Uint16(header)%31 == 0: // RFC 1950, section 2.2
		return zlib.NewReader(r)
	}
	return flate.NewReader(r), nil
}

func readAll(r io.Reader) ([]byte, error) {
	all, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if len(all) > MaxBytes {
		return nil, ErrTooLarge
	}
	return all, err
}

func endedEarly(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// isTruncatedJSON reports whether body is a JSON object, list or string that lacks its end.
func isTruncatedJSON(body []byte) bool {
	body = bytes.TrimSpace(body)
	return bytes.IndexAny(body, `{["`) == 0 &&
		endedEarly(json.NewDecoder(bytes.NewReader(body)).Decode(new(json.RawMessage)))
}
