package sut

import (
	"context"
	"encoding/json"
	"errors"
	"syscall"
)

// ownError marks an error that says nothing about the system under test.
type ownError struct {
	error
	permanent bool
}

func (o ownError) Unwrap() error { return o.error }

// Own marks err as raftcheck's own error, or an error of a client program, so that no node is
// blamed. The mark says nothing about whether the operation happened; see [Failed].
func Own(err error) error {
	if err == nil {
		return nil
	}
	return ownError{error: err}
}

// Hopeless is like [Own] for a permanent problem, for which retries are useless.
func Hopeless(err error) error {
	if err == nil {
		return nil
	}
	return ownError{error: err, permanent: true}
}

// IsHopeless reports whether err was marked by [Hopeless].
func IsHopeless(err error) bool {
	o, ok := errors.AsType[ownError](err)
	return ok && o.permanent
}

// IsOwn reports whether err is a problem of this process and not of the node that it talks to: err
// was marked by [Own], this process lacks a resource for sending requests, or it cancelled the
// request. A timeout is not such a problem, since the node had that time to respond.
func IsOwn(err error) bool {
	if _, ok := errors.AsType[ownError](err); ok {
		return true
	}
	for _, localErr := range [...]error{
		syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOBUFS, syscall.EADDRNOTAVAIL,
		context.Canceled,
	} {
		if errors.Is(err, localErr) {
			return true
		}
	}
	_, badType := errors.AsType[*json.UnsupportedTypeError](err)
	_, badValue := errors.AsType[*json.UnsupportedValueError](err)
	_, badText := errors.AsType[*json.MarshalerError](err)
	return badType || badValue || badText
}

// unreadableError marks an error about a response that cannot be parsed.
type unreadableError struct{ error }

func (u unreadableError) Unwrap() error { return u.error }

// Unreadable marks err as caused by a complete and successful response that cannot be parsed.
// Either the system or its adapter has a bug, so the error must be reported.
func Unreadable(err error) error {
	if err == nil {
		return nil
	}
	return unreadableError{err}
}

// IsUnreadable reports whether err was marked by [Unreadable].
func IsUnreadable(err error) bool {
	_, ok := errors.AsType[unreadableError](err)
	return ok
}

// definiteError marks an error which proves that the operation has not happened and never will.
type definiteError struct{ error }

func (d definiteError) Unwrap() error { return d.error }

// Failed marks err as definite: the operation has not happened and never will. An adapter must call
// Failed only if the response of the system proves that, or if the network layer failed before a
// byte was sent.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return definiteError{err}
}

// Definite reports whether err proves that the operation did not happen.
func Definite(err error) bool {
	_, ok := errors.AsType[definiteError](err)
	return ok
}
