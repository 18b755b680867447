// Runs the test cases with a Go client against a Vault: reads its settings from standard input, and reports each case
// as a line of JSON. One source serves both clients, whose types have the same names (vault.go, openbao.go): users move
// from one to the other by changing an import. The cases check what users of the clients see: typed responses, and the
// clients' own errors.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
)

type settings struct {
	Address     string
	Token       string
	Run         string
	AuditFolder string
	Embedded    bool
}

type kase struct {
	name    string
	perform func()
}

var (
	given settings
	root  *Client
	cases []kase
)

// add registers a case. A case fails by panicking, as the assertions below do.
func add(name string, perform func()) {
	cases = append(cases, kase{name, perform})
}

func main() {
	must0(json.NewDecoder(os.Stdin).Decode(&given))
	root = connect(given.Token)
	prepare()
	addKV()
	addTokens()
	addLogins()
	addPolicies()
	addWrapping()
	addSystem()
	addWatchers()
	output := json.NewEncoder(os.Stdout)
	for _, one := range cases {
		detail := perform(one.perform)
		must0(output.Encode(map[string]interface{}{"name": one.name, "ok": detail == "", "detail": detail}))
	}
	tidyUp()
}

// perform runs a case and returns its failure message, if any.
func perform(act func()) (detail string) {
	defer func() {
		if problem := recover(); problem != nil {
			detail = fmt.Sprintf("%v\n%s", problem, where())
		}
	}()
	act()
	return ""
}

// name returns a name that is unique to this run.
func name(what string) string {
	return fmt.Sprintf("%s-%s-%s", clientName, what, given.Run)
}

func connect(token string) *Client {
	config := DefaultConfig()
	config.Address = given.Address
	client := must(NewClient(config))
	client.SetToken(token)
	return client
}

func must[T any](value T, err error) T {
	must0(err)
	return value
}

func must0(err error) {
	if err != nil {
		panic(err)
	}
}

// thatRefused checks the server's status and messages in an error. If no messages are given, any are accepted.
func thatRefused(err error, status int, messages ...string) {
	var response *ResponseError
	if !errors.As(err, &response) {
		panic(fmt.Sprintf("a response with status %d was expected, not %v", status, err))
	}
	same(response.StatusCode, status)
	if len(messages) > 0 {
		same(response.Errors, messages)
	}
}

func same(got, expected interface{}) {
	if !reflect.DeepEqual(plain(got), plain(expected)) {
		panic(fmt.Sprintf("%#v was expected, not %#v", plain(expected), plain(got)))
	}
}

// plain makes numbers and lists comparable, whatever Go type they have.
func plain(value interface{}) interface{} {
	text := must(json.Marshal(value))
	var result interface{}
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	must0(decoder.Decode(&result))
	return result
}

func isTrue(holds bool, what string) {
	if !holds {
		panic(what)
	}
}

func contains(list interface{}, wanted string) bool {
	items, _ := plain(list).([]interface{})
	for _, item := range items {
		if item == wanted {
			return true
		}
	}
	return false
}
