#!/bin/sh
# A pipeline holds a lock across its steps, without a process.
export CLAVIGER_CONNECT_TIMEOUT=60s

token=$(claviger acquire --lease 30m --handle first cli-staging)
echo "acquire: status $?"
[ "$(claviger renew --lease 1s --handle first)" != "$token" ] || echo "renew prints the same token"
sleep 2
claviger acquire --no-wait --lease 30m --handle second cli-staging
echo "another pipeline after a short renewal: status $?"

claviger unlock cli-staging --all >&2
claviger renew --lease 30m --handle first
echo "renew after a revocation: status $?"
claviger run --no-wait cli-staging -- echo ran
echo "another job before the release: status $?"
for turn in first second; do
  claviger release --handle first
  echo "$turn release: status $?"
done
[ "$(claviger acquire --no-wait --lease 30m --handle third cli-staging)" -le "$token" ] || echo "the next pipeline has a greater token"
