package main

import (
	"math/rand"
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestOmittedReadsNeverChangeTheResult(t *testing.T) {
	states := []call{{}, {Value: "a", Version: 1}, {}, {Value: "b", Version: 2}}
	shortened := map[bool]int{}
	for seed := int64(0); seed < 3000; seed++ {
		random := rand.New(rand.NewSource(seed))
		var calls []porcupine.Operation
		add := func(kind string, state int) {
			c := states[state]
			c.Kind, c.Changed, c.Start = kind, true, int64(10*state)+random.Int63n(20)
			end := c.Start + random.Int63n(20)
			c.End = &end
			calls = append(calls, porcupine.Operation{Input: c, Call: c.Start, Return: end})
		}
		add("put", 1)
		add("delete", 2)
		add("put", 3)
		for i := 0; i < 8; i++ {
			add("get", random.Intn(len(states)))
		}
		whole, fewer := porcupine.CheckOperations(model, calls), decisive(calls)
		if porcupine.CheckOperations(model, fewer) != whole {
			t.Fatalf("seed %d: with all reads, the result is %t", seed, whole)
		}
		if len(fewer) < len(calls) {
			shortened[whole]++
		}
	}
	if shortened[true] < 100 || shortened[false] < 100 {
		t.Errorf("too few shortened histories with each result: %v", shortened)
	}
}
