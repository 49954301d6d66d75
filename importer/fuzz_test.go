package importer

import (
	"bytes"
	"testing"
)

// FuzzRead checks that any input is either read or rejected.
func FuzzRead(f *testing.F) {
	for _, text := range []string{
		`{:process 0, :type :invoke, :f :cas, :value [1 2], :index 4, :time 5}`,
		`{"ClientId":0,"Input":{"Op":"put","Key":"x"},"Call":1,"Output":{"Value":"a"},"Return":2}`,
		`[{"clientId":4,"kind":"call","value":{"op":"get","key":"x"},"id":0}]`,
		`{"ops":[{"op":"cas","old":1,"new":2,"ok":false,"start":1,"took":"5ms"}],"n":1}`,
		`{'event': 'call', 'id': 1, 'op': 'read', 'value': None}`,
		"op,key,value,status,start,end\nput,x,5,ok,1,2\nget,x,,refused,3,4\n",
		"10:00:00.1 INFO [a] op=lock client=3 took=5ms result=denied\n",
		`{"op":{"0":"put","1":"get"},"value":{"0":1,"1":1},"start":{"0":1,"1":1},"end":{"0":2,"1":2}}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		r, err := Read(bytes.NewReader(file), Options{})
		if err != nil {
			return
		}
		if _, err := r.Explain(3); err != nil {
			t.Errorf("the history is not well formed: %v", err)
		}
	})
}
