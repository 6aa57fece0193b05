#!/bin/sh
# A name of 2,007 bytes leaves just enough room for a short key. Its run can be forgotten like any other.
export CLAVIGER_URL="dynamodb:locks?lease=10m" LC_ALL=C.UTF-8
name=$(perl -e 'print "\xe5\x80\x89" x 669')

claviger run --once 1 "$name" -- echo "it runs"
claviger once forget "$name" 1 >/dev/null
echo "forget: status $?"
