package main

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

const (
	open = `{"key":"k","kind":"put","value":"open","start":1,"end":2,"version":10}`
	paid = `{"key":"k","kind":"cas","value":"paid","expected":"open","start":3,"end":6,"changed":true,"version":11}`
	late = `{"key":"k","kind":"put","value":"late","start":3}`
)

func isLinearizable(t *testing.T, lines []string) bool {
	calls, err := read(strings.NewReader(strings.Join(lines, "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return len(calls.illegalKeys()) == 0
}

func TestAccepts(t *testing.T) {
	for name, lines := range map[string][]string{
		"the old value during a write": {open, paid,
			`{"key":"k","kind":"get","value":"open","start":4,"end":5,"version":10}`},
		"a cas that comes second": {open, paid,
			`{"key":"k","kind":"cas","value":"x","expected":"open","start":3,"end":6}`},
		"a write without an answer that never takes effect": {open, late,
			`{"key":"k","kind":"get","value":"open","start":7,"end":8,"version":10}`},
		"a write without an answer that takes effect late": {open, late,
			`{"key":"k","kind":"get","value":"open","start":7,"end":8,"version":10}`,
			`{"key":"k","kind":"get","value":"late","start":9,"end":10,"version":12}`},
		"a new record after a deletion": {open,
			`{"key":"k","kind":"delete","start":3,"end":4,"changed":true}`,
			`{"key":"k","kind":"get","start":5,"end":6}`,
			`{"key":"k","kind":"cas","value":"new","start":7,"end":8,"changed":true,"version":11}`},
		"another key": {open, `{"key":"other","kind":"get","start":3,"end":4}`},
	} {
		if !isLinearizable(t, lines) {
			t.Errorf("refused: %s", name)
		}
	}
}

func TestRefuses(t *testing.T) {
	for name, lines := range map[string][]string{
		"a lost cas": {open, paid,
			`{"key":"k","kind":"get","value":"open","start":7,"end":8,"version":10}`},
		"a lost record": {open, `{"key":"k","kind":"get","start":3,"end":4}`},
		"the old value after the new one, during a write": {open, late,
			`{"key":"k","kind":"get","value":"late","start":4,"end":5,"version":11}`,
			`{"key":"k","kind":"get","value":"open","start":6,"end":7,"version":10}`},
		"two winners of a cas": {open, paid,
			`{"key":"k","kind":"cas","value":"x","expected":"open","start":3,"end":6,"changed":true,"version":12}`},
		"a cas that fails without a reason": {open,
			`{"key":"k","kind":"cas","value":"x","expected":"open","start":3,"end":4}`},
		"a write that takes effect twice": {open, late,
			`{"key":"k","kind":"get","value":"late","start":4,"end":5,"version":11}`,
			`{"key":"k","kind":"get","value":"late","start":6,"end":7,"version":12}`},
		"a value that was never written": {`{"key":"k","kind":"get","value":"x","start":1,"end":2,"version":1}`},
		"a deletion that finds nothing":  {open, `{"key":"k","kind":"delete","start":3,"end":4}`},
		"an old version after a deletion": {open,
			`{"key":"k","kind":"delete","start":3,"end":4,"changed":true}`,
			`{"key":"k","kind":"put","value":"new","start":5,"end":6,"version":10}`},
	} {
		if isLinearizable(t, lines) {
			t.Errorf("accepted: %s", name)
		}
	}
}

func TestNamesAndDrawsTheKey(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history")
	lines := open + `{"key":"k","kind":"get","start":3,"end":4} {"key":"fine","kind":"get","start":3,"end":4}`
	if err := os.WriteFile(path, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	if keys, err := check(path); err != nil || !reflect.DeepEqual(keys, []string{"k"}) {
		t.Fatalf("got %v, %v", keys, err)
	}
	if _, err := os.Stat(path + ".html"); err != nil {
		t.Error(err)
	}
}

func TestRefusesUnknownInput(t *testing.T) {
	for _, line := range []string{`{"kind":"append"}`, `{"kind":"put","ended":2}`, `{"kind":"put"`} {
		if _, err := read(strings.NewReader(line)); err == nil {
			t.Errorf("accepted: %s", line)
		}
	}
}
