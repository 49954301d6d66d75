package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// Decoder is a type that decodes itself. Its errors have positions, see [Value.Wrong].
type Decoder interface{ FromDocument(v Value) error }

// Decode stores the value in the variable that into points to, by these rules:
//
//   - The fields of a struct have the names of their json tags. Unknown keys are mistakes. A field
//     of type Value without a tag gets the value of the whole struct, for later errors.
//   - A time that is a number in JSON, such as at_ns, may also be written as at: 2s.
//   - One value stands for a list with one element, and a key without a value for a zero value.
//
// The error joins all mistakes, each with its position.
func (v Value) Decode(into any) error { return v.decode(reflect.ValueOf(into).Elem()) }

func (v Value) decode(into reflect.Value) error {
	if v.kind == isNull {
		return nil
	}
	switch own := into.Addr().Interface().(type) {
	case *Value:
		*own = v
		return nil
	case Decoder:
		return own.FromDocument(v)
	case *json.RawMessage:
		var err error
		*own, err = v.MarshalJSON()
		return err
	}
	switch into.Kind() {
	case reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		return v.decode(into.Elem())
	case reflect.Struct:
		return v.decodeStruct(into)
	case reflect.Slice:
		all := v.List()
		into.Set(reflect.MakeSlice(into.Type(), len(all), len(all)))
		var errs []error
		for i, e := range all {
			errs = append(errs, e.decode(into.Index(i)))
		}
		return errors.Join(errs...)
	case reflect.Map:
		fields, err := v.Map()
		errs := []error{err}
		into.Set(reflect.MakeMap(into.Type()))
		for _, f := range fields {
			one := reflect.New(into.Type().Elem()).Elem()
			errs = append(errs, f.decode(one))
			into.SetMapIndex(reflect.ValueOf(f.Key), one)
		}
		return errors.Join(errs...)
	}
	return v.decodeScalar(into)
}

func (v Value) decodeStruct(into reflect.Value) error {
	fields, err := v.Map()
	if err != nil {
		return err
	}
	known, keys := map[string]reflect.Value{}, []string(nil)
	for _, f := range reflect.VisibleFields(into.Type()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		field := into.FieldByIndex(f.Index)
		switch {
		case name == "" && f.Type == reflect.TypeFor[Value]():
			field.Set(reflect.ValueOf(v))
		case name == "" || name == "-":
			continue
		case f.Type == reflect.TypeFor[time.Duration]():
			known[name] = field
			name = strings.TrimSuffix(name, "_ns")
			fallthrough
		default:
			known[name] = field
			keys = append(keys, name)
		}
	}
	var errs []error
	for _, f := range fields {
		if field, ok := known[f.Key]; ok {
			errs = append(errs, f.decode(field))
		} else {
			errs = append(errs, f.Unknown("there is no such key", f.Key, keys))
		}
	}
	return errors.Join(errs...)
}

// decodeScalar decodes a value that is neither a list nor a map.
func (v Value) decodeScalar(into reflect.Value) error {
	if v.kind == isList || v.kind == isMap {
		return v.Errorf("want one value")
	}
	var err error
	var want string
	switch {
	case into.Type() == reflect.TypeFor[time.Duration]() && !strings.HasSuffix(v.Key, "_ns"):
		var d time.Duration
		d, err = time.ParseDuration(v.text)
		into.SetInt(int64(d))
		want = "a duration such as 30s or 500ms"
	case into.CanInt():
		var n int64
		n, err = strconv.ParseInt(v.text, 0, into.Type().Bits())
		into.SetInt(n)
		want = "a whole number"
	case into.CanUint():
		var n uint64
		n, err = strconv.ParseUint(v.text, 0, into.Type().Bits())
		into.SetUint(n)
		want = "a whole number, 0 or more"
		if bits := into.Type().Bits(); bits < 64 {
			want = fmt.Sprintf("a whole number from 0 to %d", 1<<bits-1)
		}
	case into.CanFloat():
		var x float64
		x, err = strconv.ParseFloat(v.text, into.Type().Bits())
		into.SetFloat(x)
		want = "a number"
	case into.Kind() == reflect.Bool:
		var b bool
		b, err = strconv.ParseBool(v.text)
		into.SetBool(b)
		want = "true or false"
	default:
		into.SetString(v.text)
	}
	if err != nil {
		return v.Errorf("%q: want %s", v.text, want)
	}
	return nil
}

// MarshalJSON implements [json.Marshaler].
func (v Value) MarshalJSON() ([]byte, error) {
	w := jsonWriter{}
	w.write(v)
	return w.Bytes(), nil
}

// JSONLines returns values as JSON, in which each map begins on the line where it is in the file.
func JSONLines(all []Value) []byte {
	w := jsonWriter{line: 1}
	for _, v := range all {
		w.write(v)
	}
	return w.Bytes()
}

// jsonWriter writes values as JSON, in the order of the file. If line is not 0, it is the line that
// is being written.
type jsonWriter struct {
	bytes.Buffer
	line int
}

func (w *jsonWriter) write(v Value) {
	switch {
	case v.kind == isNull:
		w.WriteString("null")
	case v.kind == isOther && json.Valid([]byte(v.text)):
		w.WriteString(v.text)
	case v.kind == isList:
		w.parts("[]", v.parts)
	case v.kind == isMap:
		for ; w.line > 0 && w.line < v.at.Line; w.line++ {
			w.WriteByte('\n')
		}
		w.parts("{}", v.parts)
	default:
		w.text(v.text)
	}
}

func (w *jsonWriter) parts(brackets string, all []Value) {
	w.WriteByte(brackets[0])
	for i, part := range all {
		if i > 0 {
			w.WriteByte(',')
		}
		if brackets == "{}" {
			w.text(part.Key)
			w.WriteByte(':')
		}
		w.write(part)
	}
	w.WriteByte(brackets[1])
}

func (w *jsonWriter) text(text string) {
	quoted, _ := json.Marshal(text) // encoding a string never fails
	w.Write(quoted)
}
