package secret

import (
	"slices"
	"strings"
	"testing"
)

func TestACredentialIsKnownByAnyWordOfItsName(t *testing.T) {
	for want, assignments := range map[bool]string{
		true: `DB_PASSWORD=tiger PGPASSWORD=1234 PASSWORD_1=hunter2 PASSWORD_OF_ANN=tiger apiKey2=tiger
			DB_PASS_PROD=tiger TOKEN_ADMIN=Sunflower X-API-Key=tiger APIKeyOld=hunter2 secretOfAnn=tiger
			API_KEYS=hunter2 INITIAL_CLUSTER_TOKEN=Zq81xPw7nK2m`,
		false: `TOKEN_TTL=3600 TOKEN_TTL=1h30m MAX_KEYS=1000 PASSWORD_MAX_AGE=1000h KEY_ORDER=index
			USE_TOKEN=true SECRET_BACKEND=raft PASSWORD_FILE=/run/secrets/db TOKEN_TYPE=Bearer
			ETCD_INITIAL_CLUSTER_TOKEN=etcd initial-cluster-token=etcd-cluster-1 BYPASS_CACHE=always
			KEY_SERVER=n1:2379 KEYSPACE=Jobs ROLE=hunter2`,
	} {
		for assignment := range strings.FieldsSeq(assignments) {
			if name, value, _ := strings.Cut(assignment, "="); IsCredential(name, value) != want {
				t.Errorf("%s: got %v, want %v", assignment, !want, want)
			}
		}
	}
}

func TestCredentialsInATextOfSettings(t *testing.T) {
	const text = `A=--password=one {"api_key": "two"} --pass three --no-password --port 80
url=db://ann:four@h token_ttl=30 password:`
	want := []string{"one", "two", "three", "four"}
	if got := CredentialsIn(text); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
