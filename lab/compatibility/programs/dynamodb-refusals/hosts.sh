#!/bin/sh
# These settings of AWS could lead to another table than boto3's, so the job must not run.
run() { # VARIABLE VALUE
  env "$1=$2" claviger run --url dynamodb:locks refused -- echo ran 2>error
  echo "$1: status $?, and the error names $(grep -o "$1" error | head -n 1)"
  cat error >&2
}

unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_CONFIG_FILE
mkdir .aws
printf '[%s]\naws_access_key_id=%s\naws_secret_access_key=x\n' default one other two >.aws/credentials
printf '[default]\naws_access_key_id=three\naws_secret_access_key=x\n' >keys
run AWS_DEFAULT_PROFILE other
run AWS_SHARED_CREDENTIALS_FILE "\$HOME/keys"
