package launcher

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"syscall"
)

// SendStreams sends files to the process at the other end of conn. The key of each file is the
// descriptor that it replaces in that process.
func SendStreams(conn *net.UnixConn, files map[byte]*os.File) error {
	var targets []byte
	var fds []int
	for target, f := range files {
		// The process may belong to another user, and open the pipe again as /dev/stdout.
		if err := f.Chmod(0o666); err != nil {
			return err
		}
		targets, fds = append(targets, target), append(fds, int(f.Fd()))
	}
	_, _, err := conn.WriteMsgUnix(targets, syscall.UnixRights(fds...), nil)
	return err
}

// ReplaceStreams replaces the standard streams of this process, if [StreamsSocket] exists. The
// connection stays open, so that the harness sees when this process exits or executes another
// program.
func ReplaceStreams() error {
	if _, err := os.Stat(StreamsSocket); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := replaceStreams(); err != nil {
		return fmt.Errorf("take the standard streams from %s: %w", StreamsSocket, err)
	}
	return nil
}

func replaceStreams() error {
	conn, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	if err := syscall.Connect(conn, &syscall.SockaddrUnix{Name: StreamsSocket}); err != nil {
		return err
	}
	files, err := readStreamsMessage(func(targets, control []byte) (n, size int, err error) {
		n, size, _, _, err = syscall.Recvmsg(conn, targets, control, syscall.MSG_CMSG_CLOEXEC)
		return n, size, err
	})
	for target, f := range files {
		err = errors.Join(err, syscall.Dup3(int(f.Fd()), int(target), 0), f.Close())
	}
	return err
}

// receiveStreams returns the files that [SendStreams] has sent, or [io.EOF] if the other end was
// closed.
func receiveStreams(conn *net.UnixConn) (map[byte]*os.File, error) {
	return readStreamsMessage(func(targets, control []byte) (n, size int, err error) {
		n, size, _, _, err = conn.ReadMsgUnix(targets, control)
		return n, size, err
	})
}

// readStreamsMessage decodes the message of [SendStreams]. read must receive one message from the
// socket, and return the lengths of its data and of its control data.
func readStreamsMessage(read func(targets, control []byte) (n, size int, err error),
) (map[byte]*os.File, error) {
	const streams, fdSize = 3, 4
	targets, control := make([]byte, streams), make([]byte, syscall.CmsgSpace(streams*fdSize))
	n, size, err := read(targets, control)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseSocketControlMessage(control[:size])
	if err != nil || len(messages) != 1 {
		return nil, errors.Join(io.ErrUnexpectedEOF, err)
	}
	fds, err := syscall.ParseUnixRights(&messages[0])
	if err != nil || len(fds) != n {
		return nil, errors.Join(fmt.Errorf("got %d of %d pipes", len(fds), n), err)
	}
	files := map[byte]*os.File{}
	for i, fd := range fds {
		files[targets[i]] = os.NewFile(uintptr(fd), "pipe")
	}
	return files, nil
}
