#!/bin/sh
# A run with a key of your own stays, until its time to keep ends or it is forgotten.
export CLAVIGER_CONNECT_TIMEOUT=60s

for turn in first second; do
  claviger run --once 1 cli-invoice/1 -- echo "$turn call without --keep"
  claviger run --once 2 --keep 1s cli-invoice/2 -- echo "$turn call with --keep"
  sleep 2
done
claviger once forget --prefix cli-invoice/ --older-than 1s --yes >&2
claviger run --once 1 cli-invoice/1 -- echo "call after once forget"
