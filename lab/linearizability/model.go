package main

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// A call is one line of a history. No value is written twice, and the empty value stands for a missing record.
type call struct {
	Node string `json:"node"`
	Key  string `json:"key"`
	// Kind is get, put, cas or delete.
	Kind string `json:"kind"`
	// Value is the value that was written, or that a get has returned.
	Value string `json:"value"`
	// Expected is the value whose version a cas has expected.
	Expected string `json:"expected"`
	// Start and End are nanoseconds of one clock. Without an End, the call may take effect at any later time, or never.
	Start int64  `json:"start"`
	End   *int64 `json:"end"`
	// Changed tells whether a cas or a delete has changed the record.
	Changed bool `json:"changed"`
	// Version is the version in the answer.
	Version int64 `json:"version"`
}

// A record is the state of one key.
type record struct {
	value string
	// newest is the greatest version that an answer has named.
	newest int64
	// unseen tells that no answer has named the version of this value yet.
	unseen bool
}

// model has the rules K1, K2, K4 and K6 of docs/SPEC.md for one key.
var model = porcupine.Model{
	Init: func() any { return record{} },
	Step: func(state, input, _ any) (bool, any) { return step(state.(record), input.(call)) },
	DescribeOperation: func(input, _ any) string {
		c := input.(call)
		text := fmt.Sprintf("%s %q at %s", c.Kind, c.Value, c.Node)
		if c.Kind == "cas" {
			text += fmt.Sprintf(" instead of %q", c.Expected)
		}
		if c.End == nil {
			return text + ": no answer"
		}
		return fmt.Sprintf("%s: version %d, changed %t", text, c.Version, c.Changed)
	},
}

// step returns whether a call can have its answer in this state, and the next state.
func step(r record, c call) (bool, record) {
	answered := c.End != nil
	switch c.Kind {
	case "get":
		if !answered {
			return true, r
		}
		if r.unseen {
			return c.Value == r.value && c.Version > r.newest, record{value: r.value, newest: c.Version}
		}
		return c.Value == r.value && (r.value == "" || c.Version == r.newest), r
	case "delete":
		return !answered || c.Changed == (r.value != ""), record{newest: r.newest}
	case "cas":
		matches := c.Expected == r.value
		if answered && c.Changed != matches {
			return false, r
		}
		if !matches {
			return true, r
		}
	}
	if !answered {
		return true, record{value: c.Value, newest: r.newest, unseen: true}
	}
	return c.Version > r.newest, record{value: c.Value, newest: c.Version}
}
