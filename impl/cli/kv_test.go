package cli_test

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	capi "github.com/hashicorp/consul/api"
)

// tree is the API's response for a prefix.
const tree = `200 [
{"LockIndex":0,"Key":"app/bin","Flags":0,"Value":"AAH/","CreateIndex":12,"ModifyIndex":12},
{"LockIndex":0,"Key":"app/empty","Flags":0,"Value":null,"CreateIndex":13,"ModifyIndex":13},
{"LockIndex":3,"Key":"app/name","Flags":42,"Value":"d2Vi","Session":"adf4238a-882b-9ddc-4a9d-5b6758e4159e",
"CreateIndex":11,"ModifyIndex":1234}]`

func TestKVGet(t *testing.T) {
	responses := []string{`200 [{"Key":"app/name","Flags":42,"Value":"d2Vi","CreateIndex":11,"ModifyIndex":1234}]`}
	requests := []string{"GET /v1/kv/app/name"}
	checkAll(t, []cliCase{
		{line: "kv get app/name", responses: responses, requests: requests, stdout: "web\n"},
		{line: "kv get /app/name", responses: responses, requests: requests, stdout: "web\n"},
		{line: "kv get -base64 app/name", responses: responses, requests: requests, stdout: "d2Vi\n"},
		{line: "kv get -detailed app/name", responses: responses, requests: requests, stdout: "@get-detailed.txt"},
		{line: "kv get -consistent app/name", responses: responses, requests: []string{"GET /v1/kv/app/name?consistent="},
			stdout: "web\n"},
		{line: "kv get app/empty", responses: []string{`200 [{"Key":"app/empty","Value":null}]`},
			requests: []string{"GET /v1/kv/app/empty"}, stdout: "\n"},
		{line: "kv get none", responses: []string{"404 "}, requests: []string{"GET /v1/kv/none"}, status: 1,
			stderr: "Error! No key exists at: none\n"},
		{line: "kv get broken", responses: []string{"500 No cluster leader"}, requests: []string{"GET /v1/kv/broken"},
			status: 1, stderr: "500 (No cluster leader)"},
		{line: "kv get", status: 1, stderr: "Error! Missing KEY argument\n"},
		{line: "kv get /", status: 1, stderr: "Error! Missing KEY argument\n"},
		{line: "kv get a b", status: 1, stderr: "Error! Too many arguments (expected 1, got 2)\n"},
	})
}

func TestKVGetPrintsTrees(t *testing.T) {
	requests := []string{"GET /v1/kv/app/?recurse="}
	checkAll(t, []cliCase{
		{line: "kv get -keys -recurse app/", responses: []string{tree}, requests: requests,
			stdout: "app/bin\napp/empty\napp/name\n"},
		{line: "kv get -recurse app/", responses: []string{tree}, requests: requests,
			stdout: "app/bin:\x00\x01\xff\napp/empty:\napp/name:web\n"},
		{line: "kv get -recurse -base64 app/", responses: []string{tree}, requests: requests,
			stdout: "app/bin:AAH/\napp/empty:\napp/name:d2Vi\n"},
		{line: "kv get -recurse -detailed -base64 app/", responses: []string{tree}, requests: requests,
			stdout: "@get-recurse-detailed.txt"},
		{line: "kv get -recurse", responses: []string{tree}, requests: []string{"GET /v1/kv/?recurse="},
			stdout: "app/bin:\x00\x01\xff\napp/empty:\napp/name:web\n"},
		{line: "kv get -recurse none/", responses: []string{"404 "}, requests: []string{"GET /v1/kv/none/?recurse="}},
		{line: "kv get -keys", responses: []string{`200 ["app/","web"]`},
			requests: []string{"GET /v1/kv/?keys=&separator=%2F"}, stdout: "app/\nweb\n"},
		{line: "kv get -keys app/", responses: []string{`200 ["app/name","app/sub/"]`},
			requests: []string{"GET /v1/kv/app/?keys=&separator=%2F"}, stdout: "app/name\napp/sub/\n"},
		{line: "kv get -keys -separator= app", responses: []string{`200 ["app/sub/deep"]`},
			requests: []string{"GET /v1/kv/app?keys="}, stdout: "app/sub/deep\n"},
		{line: "kv get -keys -separator=- a", responses: []string{`200 ["a-"]`},
			requests: []string{"GET /v1/kv/a?keys=&separator=-"}, stdout: "a-\n"},
		{line: "kv get -keys none", responses: []string{"404 "}, requests: []string{"GET /v1/kv/none?keys=&separator=%2F"}},
	})
}

func TestKVPut(t *testing.T) {
	file := filepath.Join(t.TempDir(), "data")
	if err := os.WriteFile(file, []byte("from a file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	success := []string{"200 true"}
	written := "Success! Data written to: a\n"
	checkAll(t, []cliCase{
		{line: "kv put a 5", responses: success, requests: []string{"PUT /v1/kv/a 5"}, stdout: written},
		{line: "kv put /a 5", status: 1,
			stderr: "Error! Failed writing data: Invalid key. Key must not begin with a '/': /a\n"},
		{line: "kv put a " + file, responses: success, requests: []string{"PUT /v1/kv/a " + file}, stdout: written,
			stderr: "for the content of that file write @" + file},
		{line: "kv put a -", stdin: "\uFEFF5", responses: success, requests: []string{"PUT /v1/kv/a \uFEFF5"},
			stdout: written, stderr: "begins with a byte order mark"},
		{line: "kv put -base64 a -", stdin: "\uFEFFd2Vi\r\n", responses: success, requests: []string{"PUT /v1/kv/a web"},
			stdout: written},
		{line: "kv put a", responses: success, requests: []string{"PUT /v1/kv/a"}, stdout: written},
		{line: "kv put a ''", responses: success, requests: []string{"PUT /v1/kv/a"}, stdout: written},
		{line: "kv put a -", stdin: "from stdin\n", responses: success, requests: []string{"PUT /v1/kv/a from stdin\n"},
			stdout: written},
		{line: "kv put a -5", responses: success, requests: []string{"PUT /v1/kv/a -5"}, stdout: written},
		{line: "kv put a @" + file, responses: success, requests: []string{"PUT /v1/kv/a from a file\n"}, stdout: written},
		{line: "kv put a @" + file + ".none", status: 1, stderr: "Error! Failed to read file: "},
		{line: "kv put -base64 a d2Vi", responses: success, requests: []string{"PUT /v1/kv/a web"}, stdout: written},
		{line: "kv put -base64 a -", stdin: "d2Vi\n", responses: success, requests: []string{"PUT /v1/kv/a web"},
			stdout: written},
		{line: "kv put -base64 a d2V", status: 1, stderr: "Error! Cannot base 64 decode data: "},
		{line: "kv put -acquire -session=s a 5", responses: success, requests: []string{"PUT /v1/kv/a?acquire=s 5"},
			stdout: "Success! Lock acquired on: a\n"},
		{line: "kv put -acquire -session=s a 5", responses: []string{"200 false"},
			requests: []string{"PUT /v1/kv/a?acquire=s 5"}, status: 1, stderr: "Error! Did not acquire lock\n"},
		{line: "kv put -release -session=s a", responses: success, requests: []string{"PUT /v1/kv/a?release=s"},
			stdout: "Success! Lock released on: a\n"},
		{line: "kv put -release -session=s a", responses: []string{"200 false"},
			requests: []string{"PUT /v1/kv/a?release=s"}, status: 1, stderr: "Error! Did not release lock\n"},
		{line: "kv put -acquire a 5", status: 1, stderr: "Error! Missing -session (required with -acquire and -release)\n"},
		{line: "kv put -cas -acquire -session=s a 5", status: 1,
			stderr: "Error! -cas cannot be combined with -acquire or -release\n"},
		{line: "kv put -flags=42 a 5", responses: success, requests: []string{"PUT /v1/kv/a?flags=42 5"}, stdout: written},
		{line: "kv put -flags=-1 a 5", status: 1, stderr: `invalid value "-1" for flag -flags`},
		{line: "kv put", status: 1, stderr: "Error! Missing KEY argument\n"},
		{line: "kv put a b c", status: 1, stderr: "Error! Too many arguments (expected 1 or 2, got 3)\n"},
		{line: "kv put a 5", responses: []string{"413 too large"}, requests: []string{"PUT /v1/kv/a 5"}, status: 1,
			stderr: "Error! Failed writing data: "},
	})
}

func TestKVCheckAndSet(t *testing.T) {
	success := []string{"200 true"}
	refused := []string{"200 false"}
	checkAll(t, []cliCase{
		{line: "kv put -cas -modify-index=844 -flags=1 a 5", responses: success,
			requests: []string{"PUT /v1/kv/a?cas=844&flags=1 5"}, stdout: "Success! Data written to: a\n"},
		{line: "kv put -cas -modify-index=844 a 5", responses: refused, requests: []string{"PUT /v1/kv/a?cas=844 5"},
			status: 1, stderr: "Error! Did not write to a: CAS failed\n"},
		{line: "kv put -cas a 5", responses: success, requests: []string{"PUT /v1/kv/a?cas=0 5"},
			stdout: "Success! Data written to: a\n"},
		{line: "kv put -cas a 5", responses: refused, requests: []string{"PUT /v1/kv/a?cas=0 5"}, status: 1,
			stderr: "Error! Did not write to a: CAS performed with index=0 and key already exists"},
		{line: "kv put -cas -modify-index=1 a 5", responses: []string{"500 no leader"},
			requests: []string{"PUT /v1/kv/a?cas=1 5"}, status: 1, stderr: "Error! Did not write to a: "},
		{line: "kv delete -cas -modify-index=844 a", responses: success, requests: []string{"DELETE /v1/kv/a?cas=844"},
			stdout: "Success! Deleted key: a\n"},
		{line: "kv delete -cas -modify-index=844 a", responses: refused, requests: []string{"DELETE /v1/kv/a?cas=844"},
			status: 1, stderr: "Error! Did not delete key a: CAS failed\n"},
		{line: "kv delete -cas a", status: 1, stderr: "Error! Must specify -modify-index with -cas\n"},
		{line: "kv delete -modify-index=844 a", status: 1, stderr: "Error! Cannot specify -modify-index without -cas\n"},
		{line: "kv delete -cas -recurse -modify-index=844 a", status: 1,
			stderr: "Error! Cannot specify both -cas and -recurse\n"},
	})
}

func TestKVDelete(t *testing.T) {
	success := []string{"200 true"}
	checkAll(t, []cliCase{
		{line: "kv delete a", responses: success, requests: []string{"DELETE /v1/kv/a"}, stdout: "Success! Deleted key: a\n"},
		{line: "kv delete /a", responses: success, requests: []string{"DELETE /v1/kv/a"},
			stdout: "Success! Deleted key: a\n"},
		{line: "kv delete -recurse app/", responses: success, requests: []string{"DELETE /v1/kv/app/?recurse="},
			stdout: "Success! Deleted keys with prefix: app/\n"},
		{line: "kv delete -recurse /", responses: success, requests: []string{"DELETE /v1/kv/?recurse="},
			stdout: "Success! Deleted keys with prefix: \n"},
		{line: "kv delete", status: 1, stderr: "Error! Missing KEY argument\n"},
		{line: "kv delete /", status: 1, stderr: "Error! Missing KEY argument\n"},
		{line: "kv delete a", responses: []string{"500 no leader"}, requests: []string{"DELETE /v1/kv/a"}, status: 1,
			stderr: "Error! Deleting key a: "},
		{line: "kv delete -recurse a", responses: []string{"500 no leader"},
			requests: []string{"DELETE /v1/kv/a?recurse="}, status: 1, stderr: "Error! Did not delete prefix a: "},
	})
}

func TestKVImportReadsKVExport(t *testing.T) {
	exportFile := filepath.Join("testdata", "export.json")
	b, err := os.ReadFile(exportFile)
	if err != nil && !*rewrite {
		t.Fatal(err)
	}
	txn := func(ops ...capi.KVTxnOp) string {
		var list capi.TxnOps
		for _, op := range ops {
			list = append(list, &capi.TxnOp{KV: &op})
		}
		body, _ := json.Marshal(list)
		return "PUT /v1/txn " + string(body) + "\n"
	}
	requests := []string{
		txn(capi.KVTxnOp{Verb: "cas", Key: "app/bin", Value: []byte{0, 1, 255}, Index: math.MaxInt64}),
		txn(capi.KVTxnOp{Verb: "set", Key: "app/bin", Value: []byte{0, 1, 255}},
			capi.KVTxnOp{Verb: "set", Key: "app/empty", Value: []byte{}},
			capi.KVTxnOp{Verb: "set", Key: "app/name", Value: []byte("web"), Flags: 42}),
	}
	responses := []string{"409 {}", "200 {}"}
	imported := "Imported: app/bin\nImported: app/empty\nImported: app/name\n"
	checkAll(t, []cliCase{
		{line: "kv export app/", responses: []string{tree}, requests: []string{"GET /v1/kv/app/?recurse="},
			stdout: "@export.json"},
		{line: "kv export -stale", responses: []string{tree}, requests: []string{"GET /v1/kv/?recurse=&stale="},
			stdout: "@export.json"},
		{line: "kv export none", responses: []string{"404 "}, requests: []string{"GET /v1/kv/none?recurse="},
			stdout: "[]\n"},
		{line: "kv export a b", status: 1, stderr: "Error! Too many arguments (expected 1, got 2)\n"},
		{line: "kv import @" + exportFile, responses: responses, requests: requests, stdout: imported},
		{line: "kv import -", stdin: string(b), responses: responses, requests: requests, stdout: imported},
		{line: "kv import -", stdin: "\uFEFF" + strings.ReplaceAll(string(b), "\n", "\r\n"), responses: responses,
			requests: requests, stdout: imported},
		{line: "kv import no-JSON", status: 1, stderr: "Error! Cannot unmarshal data: "},
		{line: "kv import [{\"key\":\"a\",\"value\":\"?\"}]", status: 1,
			stderr: "Error! Cannot unmarshal data: illegal base64"},
		{line: "kv import", status: 1, stderr: "Error! Expected DATA, got 0 arguments\n"},
		{line: "kv import -", stdin: string(b), responses: []string{"409 {}", "500 no leader"}, requests: requests, status: 1,
			stderr: `Error! Failed writing data, starting at entry 1, key "app/bin": `},
		{line: "kv import -", stdin: string(b), responses: []string{"409 {}", `409 {"Errors":[{"OpIndex":2,"What":"no"}]}`},
			requests: requests, status: 1, stderr: `entry 3, key "app/name": no`},
	})
}
