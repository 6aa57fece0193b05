#!/bin/sh
# A daily job must fail while the server is away, so that cron sends a mail.
touch outage
(sleep 90 && rm outage) &
claviger run --once-per day impatient -- echo "ran after the outage"
echo "status $?"
