#!/bin/sh
# Three hosts have settings of AWS that cannot lead to another table.
run() { # NAME VARIABLE=VALUE
  env "$2" claviger run --url dynamodb:locks --connect-timeout 60s "$1" -- true
  echo "$1: status $?"
}

run unexpanded-config-path "AWS_CONFIG_FILE=\$HOME/.aws/config"

unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_CONFIG_FILE
start=https://example.invalid/start
mkdir -p .aws/sso/cache
echo made-up >token
cat >.aws/config <<END
[profile sso]
sso_start_url=$start
sso_region=eu-west-1
sso_account_id=111111111111
sso_role_name=deploy
[profile ci]
role_arn=arn:aws:iam::111111111111:role/deploy
web_identity_token_file=$PWD/token
END
cat >".aws/sso/cache/$(printf %s $start | sha1sum | cut -c1-40).json" <<END
{"startUrl": "$start", "region": "eu-west-1", "accessToken": "a", "expiresAt": "$(date -u -d '+4 minutes' +%FT%TZ)"}
END
run sso-with-four-minutes-left AWS_PROFILE=sso

export AWS_WEB_IDENTITY_TOKEN_FILE="$PWD/token"
run token-file-also-in-variable AWS_PROFILE=ci
