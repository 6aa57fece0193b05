package main

import "github.com/anishathalye/porcupine"

// decisive returns the calls without the reads that cannot change the result. The search doubles with each call that
// overlaps the others, and dozens of reads wait together for a frozen node.
func decisive(calls []porcupine.Operation) []porcupine.Operation {
	var kept []porcupine.Operation
	reads := map[record][]porcupine.Operation{}
	for _, operation := range calls {
		if c := operation.Input.(call); c.Kind == "get" && c.End != nil {
			answer := record{value: c.Value, newest: c.Version}
			reads[answer] = append(reads[answer], operation)
		} else {
			kept = append(kept, operation)
		}
	}
	for answer, equal := range reads {
		if answer.value == "" {
			kept = append(kept, innermost(equal)...)
		} else {
			kept = append(kept, outer(equal)...)
		}
	}
	return kept
}

// outer returns the read that ends first, and the one that starts last. A value is written once, so it exists for one
// span of time. If that span meets these two reads, it meets all.
func outer(reads []porcupine.Operation) []porcupine.Operation {
	first, last := 0, 0
	for i, read := range reads {
		if read.Return < reads[first].Return {
			first = i
		}
		if read.Call > reads[last].Call {
			last = i
		}
	}
	if first == last {
		return []porcupine.Operation{reads[first]}
	}
	return []porcupine.Operation{reads[first], reads[last]}
}

// innermost leaves out each read that encloses another one. Both can take effect at the same moment.
func innermost(reads []porcupine.Operation) []porcupine.Operation {
	var kept []porcupine.Operation
	for _, read := range reads {
		encloses := false
		for _, other := range reads {
			encloses = encloses || (read.Call < other.Call && other.Return <= read.Return)
		}
		if !encloses {
			kept = append(kept, read)
		}
	}
	return kept
}
