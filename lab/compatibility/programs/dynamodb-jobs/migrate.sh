#!/bin/sh
# The default table needs no option for a job. Its attempts count on after a failure, and its success is not repeated.
export CLAVIGER_URL="dynamodb:locks?lease=10m"

for host in 1 2 3; do
  # shellcheck disable=SC2016 # The job expands its variable.
  claviger run --once v42 dynamodb-migrate -- sh -c 'echo "attempt $CLAVIGER_ATTEMPT"; [ "$CLAVIGER_ATTEMPT" = 2 ]'
  echo "host $host: status $?"
done
