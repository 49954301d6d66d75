package tmpl

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFieldsFoundDirectlyAreWhatTemplatesPrint(t *testing.T) {
	values := []string{`"a"`, `""`, `"<no value>"`, `0`, `-1.50`, `18446744073709551616`, `true`,
		`false`, `null`, `[]`, `[0,{"x":0,"y":"<"}]`, `{}`}
	var bodies []string
	for _, v := range values {
		bodies = append(bodies, v, `{"x":`+v+`}`, `{"x":{"y":`+v+`}}`)
	}
	printed, lists := 0, 0
	for _, source := range []string{"{{.JSON}}", "{{.JSON.x}}", "{{.JSON.x.y}}", "{{.Item.x}}",
		"{{.Body}}", " {{.JSON.x}}", "{{$v := .JSON.x}}", "{{.JSON.x | not}}", "{{not .JSON.x}}",
		"{{.JSON.x 1}}", "{{json .JSON.x}}", "{{json .Item}}", "{{len .JSON.x}}", "{{/**/}}", "x"} {
		text := decode[Text](t, source)
		for _, body := range bodies {
			resp := ResponseData{Body: body, JSON: DecodeJSON([]byte(body))}
			resp.Item = DecodeJSON([]byte(`{"x":` + body + `}`))
			want, err := text.Render(resp)
			if got, ok := text.printField(&resp); ok {
				if printed++; got != want || err != nil {
					t.Errorf("%s of %s: got %q, want %q, %v", source, body, got, want, err)
				}
			}
			if got, ok := text.List(&resp); ok {
				lists++
				if diff := cmp.Diff(DecodeJSON([]byte(want)), any(got)); diff != "" {
					t.Errorf("%s of %s (-want +got):\n%s", source, body, diff)
				}
			}
		}
	}
	if printed == 0 || lists == 0 {
		t.Errorf("found %d scalars and %d lists directly, want some of each", printed, lists)
	}
}
