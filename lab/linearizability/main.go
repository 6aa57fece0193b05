// Linearizability checks a history of calls on records with Porcupine. lab/crash writes such histories.
//
//	usage: linearizability HISTORY
//
// The file has one call a line, as JSON. The program prints each key whose calls are not linearizable, and draws the
// first of them into HISTORY.html. The exit status is then 1, and 2 for a file that cannot be read.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"sort"

	"github.com/anishathalye/porcupine"
)

// A history has the calls of each key.
type history map[string][]porcupine.Operation

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: linearizability HISTORY")
		os.Exit(2)
	}
	keys, err := check(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "linearizability:", err)
		os.Exit(2)
	}
	for _, key := range keys {
		fmt.Println(key)
	}
	if len(keys) > 0 {
		os.Exit(1)
	}
}

// check returns the keys of a file whose calls are not linearizable, and draws the first one.
func check(path string) ([]string, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	calls, err := read(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	keys := calls.illegalKeys()
	if len(keys) == 0 {
		return nil, nil
	}
	_, details := porcupine.CheckOperationsVerbose(model, decisive(calls[keys[0]]), 0)
	return keys, porcupine.VisualizePath(model, details, path+".html")
}

func read(lines io.Reader) (history, error) {
	calls := history{}
	decoder := json.NewDecoder(lines)
	decoder.DisallowUnknownFields()
	for line := 1; ; line++ {
		var c call
		if err := decoder.Decode(&c); err == io.EOF {
			return calls, nil
		} else if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		if c.Kind != "get" && c.Kind != "put" && c.Kind != "cas" && c.Kind != "delete" {
			return nil, fmt.Errorf("line %d: unknown kind %q", line, c.Kind)
		}
		end := int64(math.MaxInt64)
		if c.End != nil {
			end = *c.End
		}
		// Each call gets a row of its own in the drawing, because the calls at one node overlap.
		row := len(calls[c.Key])
		calls[c.Key] = append(calls[c.Key], porcupine.Operation{ClientId: row, Input: c, Call: c.Start, Return: end})
	}
}

// illegalKeys has no timeout, so the result does not depend on the speed of the machine.
func (h history) illegalKeys() []string {
	var keys []string
	for key, calls := range h {
		if !porcupine.CheckOperations(model, decisive(calls)) {
			keys = append(keys, key)
		}
	}
	sort.Strings(keys)
	return keys
}
