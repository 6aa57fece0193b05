"""Claviger and boto3 in the same environments: what the servers of fake_aws.py receive from each.

Neither driver can resolve a host name, and the metadata service is always one of those servers.
"""

import hashlib
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from cases import Skip, case
from fake_aws import NEVER, Server, certificate

DRIVERS = Path(__file__).parent / 'drivers'
ROLE = 'arn:aws:iam::123456789012:role/'
ARN = 'dynamodb:arn:aws:dynamodb:us-east-2:123456789012:table/locks'

USUAL = ('HOME={home} PATH=/usr/bin:/bin AWS_EC2_METADATA_SERVICE_ENDPOINT={a} AWS_ENDPOINT_URL={a} '
         'AWS_DEFAULT_REGION=eu-west-1')
"""The variables of each environment. A later NAME=VALUE replaces one, and a NAME alone removes it."""

KEYS = 'AWS_ACCESS_KEY_ID=variable AWS_SECRET_ACCESS_KEY=x '
TLS = KEYS + 'AWS_ENDPOINT_URL={tls} AWS_CA_BUNDLE={home}/ca.pem '
AT_AWS = KEYS + 'AWS_ENDPOINT_URL HTTPS_PROXY={proxy} '
WEB = f'AWS_WEB_IDENTITY_TOKEN_FILE={{home}}/token AWS_ROLE_ARN={ROLE}web '
CONTAINER = 'AWS_CONTAINER_CREDENTIALS_FULL_URI={a}/container '
SIGN_IN_BY_PROXY = 'AWS_ENDPOINT_URL={tls} AWS_ENDPOINT_URL_DYNAMODB={a} AWS_CA_BUNDLE={home}/ca.pem HTTPS_PROXY={proxy} '


def keys(name):
    return f'aws_access_key_id={name};aws_secret_access_key=x;'


TWO = f'[default];{keys("default")}[prod];{keys("prod")}'
ASSUME = f'[default];role_arn={ROLE}locker;'
BASE = f'source_profile=base;[profile base];{keys("base")}'
PROCESS = '[default];credential_process=cat {home}/process.json;'
SSO = '[default];sso_account_id=123456789012;sso_role_name=reader;'
PORTAL = 'sso_region=us-east-1;sso_start_url=https://portal.example/start;'


class Environment:
    """Variables, and the files ~/.aws/config and credentials with a semicolon for each end of a line."""

    def __init__(self, variables='', config='', credentials='', url='dynamodb:locks'):
        self.variables, self.config, self.credentials, self.url = variables, config, credentials, url


def same(call, *settings, **more):
    """Both make the same calls, among them this one."""
    def check(ours, theirs):
        return ours.calls == theirs.calls and any(call in made for made in ours.calls) and not ours.warnings and (
            (ours.result == 'ok') == (theirs.result == 'ok'))
    return check, Environment(*settings, **more)


def refused(names, *settings, **more):
    """Claviger asks no table, and its error has these names."""
    def check(ours, _):
        return all(name in ours.result for name in names.split()) and not any('DynamoDB' in made for made in ours.calls)
    return check, Environment(*settings, **more)


def differs(call, names, *settings, **more):
    """Claviger makes this call, unlike boto3, and warns with these names."""
    def check(ours, theirs):
        return (ours.result == 'ok' and any(call in made for made in ours.calls - theirs.calls)
                and all(name in ours.warnings for name in names.split()) and bool(names) == bool(ours.warnings))
    return check, Environment(*settings, **more)


def warns(call: str, names: str, *settings: str) -> tuple[Callable[[Outcome, Outcome], bool], Environment]:
    """Claviger makes this call and warns with these names, whatever boto3 does."""
    def check(ours: Outcome, _: Outcome) -> bool:
        return ours.result == 'ok' and any(call in made for made in ours.calls) and all(name in ours.warnings for name in names.split())
    return check, Environment(*settings)


PROFILES = [
    same('DynamoDB default', credentials=TWO),
    same('DynamoDB prod', 'AWS_PROFILE=prod', credentials=TWO),
    same('DynamoDB prod', 'AWS_PROFILE=prod AWS_DEFAULT_PROFILE=prod', credentials=TWO),
    same('DynamoDB variable', KEYS + 'AWS_DEFAULT_PROFILE=prod', credentials=TWO),
    same('DynamoDB other', 'AWS_CONFIG_FILE=~/other'),
    same('DynamoDB other', 'AWS_SHARED_CREDENTIALS_FILE={home}/other'),
    refused("AWS_DEFAULT_PROFILE 'prod' 'default'", 'AWS_DEFAULT_PROFILE=prod', credentials=TWO),
    refused("AWS_DEFAULT_PROFILE AWS_PROFILE 'prod' 'default'", 'AWS_DEFAULT_PROFILE=default AWS_PROFILE=prod', credentials=TWO),
    refused('AWS_DEFAULT_PROFILE region', KEYS + 'AWS_DEFAULT_PROFILE=prod AWS_DEFAULT_REGION',
            '[default];region=eu-west-1;[profile prod];region=us-east-2'),
    refused('AWS_DEFAULT_PROFILE endpoint', KEYS + 'AWS_DEFAULT_PROFILE=prod AWS_ENDPOINT_URL',
            '[default];endpoint_url={a};[profile prod];endpoint_url={b}'),
    refused('AWS_PROFILE typo', 'AWS_PROFILE=typo', credentials=TWO),
    refused('AWS_PROFILE', 'AWS_PROFILE=', credentials=TWO),
    refused('AWS_DEFAULT_PROFILE typo', 'AWS_DEFAULT_PROFILE=typo'),
    differs('DynamoDB variable', 'AWS_PROFILE typo', KEYS + 'AWS_PROFILE=typo'),
    warns('DynamoDB variable', 'AWS_CONFIG_FILE', KEYS + 'AWS_CONFIG_FILE=$HOME/other'),
    warns('DynamoDB variable', 'AWS_DEFAULT_PROFILE', KEYS + 'AWS_DEFAULT_PROFILE=prod', '[profile prod];use_dualstack_endpoint=true'),
    differs('AssumeRole locker base', '', config=ASSUME + 'ROLE_SESSION_NAME=night;' + BASE),
    refused('AWS_CONFIG_FILE', 'AWS_CONFIG_FILE=$HOME/other'),
    refused('AWS_ACCESS_KEY_ID lower', credentials='[default];AWS_ACCESS_KEY_ID=upper;AWS_SECRET_ACCESS_KEY=x'),
    refused('.aws/config', KEYS, '[default];region: us-east-2'),
]

WAYS_TO_SIGN_IN = [
    same('DynamoDB variable eu-west-1 token', KEYS + 'AWS_SESSION_TOKEN=token AWS_SECURITY_TOKEN=token', credentials=TWO),
    same('DynamoDB a eu-west-1 token', config=f'[default];{keys("b")}', credentials=f'[default];{keys("a")}aws_session_token=token'),
    same('DynamoDB process', config=PROCESS + keys('config')),
    same('AssumeRole locker night outside 900 base eu-west-1',
         config=ASSUME + 'role_session_name=night;external_id=outside;duration_seconds=900;' + BASE),
    same('AssumeRole locker first', config=ASSUME + f'source_profile=middle;[profile middle];role_arn={ROLE}first;' + BASE),
    same('AssumeRole locker own', config=ASSUME + 'source_profile=default;' + keys('own')),
    same('AssumeRole locker machine', config=ASSUME + 'credential_source=Ec2InstanceMetadata'),
    same('AssumeRole locker container', CONTAINER, ASSUME + 'credential_source=EcsContainer'),
    same('b AssumeRoleWithWebIdentity web night jwt-token', WEB + 'AWS_ROLE_SESSION_NAME=night AWS_ENDPOINT_URL_STS={b}'),
    same('AssumeRoleWithWebIdentity locker jwt-token', config=ASSUME + 'web_identity_token_file={home}/token'),
    same('AssumeRoleWithWebIdentity locker jwt-token', WEB + 'AWS_ROLE_ARN', ASSUME + 'web_identity_token_file={home}/token'),
    same('AssumeRole locker base', WEB + 'AWS_ROLE_ARN', ASSUME + BASE),
    same('SSO 123456789012 ending', config=SSO + PORTAL.replace('/start', '/ending')),
    differs('SSO 123456789012 refreshed', '', config=SSO + 'sso_region=us-east-1;sso_start_url=expired'),
    same('SSO 123456789012 of-portal', config=SSO + PORTAL),
    same('SSO 123456789012 of-session', config=SSO + 'sso_session=work;[sso-session work];' + PORTAL),
    same('SSO 123456789012 refreshed', config=SSO + 'sso_session=expired;[sso-session expired];' + PORTAL),
    same('DynamoDB containersecret', CONTAINER + 'AWS_CONTAINER_AUTHORIZATION_TOKEN=secret'),
    same('DynamoDB containerjwt-token', CONTAINER + 'AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE={home}/token'),
    same('DynamoDB machine'),
    same('DynamoDB machine', 'AWS_EC2_METADATA_V1_DISABLED=true'),
    same('DynamoDB default', 'BOTO_CONFIG={home}/boto', credentials=TWO),
    differs('DynamoDB web', '', WEB, ASSUME + BASE),
    refused('AWS_WEB_IDENTITY_TOKEN_FILE role_arn', WEB, ASSUME + BASE, url='dynamodb:locks?layout=lynk'),
    differs('DynamoDB process', '', config=PROCESS, credentials=TWO),
    refused('credential_process aws_access_key_id', config=PROCESS, credentials=TWO, url='dynamodb:locks?layout=lynk'),
    differs('DynamoDB reader', '', config=SSO + PORTAL + f'role_arn={ROLE}locker;' + BASE),
    refused('sso_account_id role_arn', config=SSO + PORTAL + f'role_arn={ROLE}locker;' + BASE, url='dynamodb:locks?layout=lynk'),
    differs('DynamoDB locker', '', f'AWS_ROLE_ARN={ROLE}web', ASSUME + 'web_identity_token_file={home}/token'),
    refused('AWS_ROLE_ARN', f'AWS_ROLE_ARN={ROLE}web', ASSUME + 'web_identity_token_file={home}/token', url='dynamodb:locks?layout=lynk'),
    differs('eu-west-1 new', 'AWS_SECURITY_TOKEN AWS_SESSION_TOKEN', KEYS + 'AWS_SESSION_TOKEN=new AWS_SECURITY_TOKEN=old'),
    refused('credentials', 'AWS_EC2_METADATA_DISABLED=true'),
    differs('DynamoDB variable', 'AWS_SECURITY_TOKEN', KEYS + 'AWS_SECURITY_TOKEN=old'),
    differs('DynamoDB a', 'aws_security_token', credentials=f'[default];{keys("a")}aws_security_token=old'),
    refused('AWS_CREDENTIAL_FILE', 'AWS_CREDENTIAL_FILE={home}/ec2'),
    refused('BOTO_CONFIG', 'BOTO_CONFIG={home}/boto'),
    refused('login_session', config='[default];login_session=arn:aws:iam::123456789012:user/me'),
    # In each of these, the role of the machine would be at hand.
    refused('AWS_SECRET_ACCESS_KEY', 'AWS_ACCESS_KEY_ID=variable'),
    refused('AWS_ROLE_ARN', WEB + 'AWS_ROLE_ARN'),
    refused('AWS_ROLE_ARN', WEB + 'AWS_ROLE_ARN', ASSUME),
    refused('AWS_ROLE_ARN', WEB + 'AWS_ROLE_ARN', credentials=TWO),
    refused('expired login', config=SSO + PORTAL.replace('/start', '/ended')),
    refused('AWS_WEB_IDENTITY_TOKEN_FILE missing', WEB + 'AWS_WEB_IDENTITY_TOKEN_FILE={home}/missing'),
    refused('credential_process', config='[default];credential_process=false'),
    refused('role_arn', config=f'[default];role_arn={ROLE}denied;' + BASE),
    refused('role_arn source_profile', config=ASSUME + keys('own')),
    refused('source_profile typo', config=ASSUME + 'source_profile=typo'),
    refused('credential_source', config=ASSUME + 'credential_source=Environment'),
    refused('sso_account_id login', config=SSO + 'sso_session=unknown;[sso-session unknown];' + PORTAL),
    refused('aws_access_key_id', config='[default];sso_region=us-east-1;' + keys('own')),
]

REGIONS = [
    same('variable eu-west-1', KEYS, '[default];region=us-east-2'),
    same('variable us-east-2', KEYS + 'AWS_DEFAULT_REGION', '[default];region=us-east-2'),
    same('variable us-east-2', KEYS + 'AWS_REGION=us-west-1', url='dynamodb:locks?region=us-east-2'),
    same('variable us-east-2', KEYS + 'AWS_DEFAULT_REGION=us-east-2', url=ARN),
    differs('variable us-east-2', '', KEYS + 'AWS_REGION=us-east-2'),
    refused('AWS_REGION AWS_DEFAULT_REGION', KEYS + 'AWS_REGION=us-east-2', url='dynamodb:locks?layout=lynk'),
    refused('AWS_REGION profile', KEYS + 'AWS_REGION=us-east-2 AWS_DEFAULT_REGION',
            '[default];region=eu-west-1', url='dynamodb:locks?layout=lynk'),
    differs('variable us-east-2', '', KEYS + 'AWS_DEFAULT_REGION AWS_EC2_METADATA_DISABLED=true', url=ARN),
    differs('variable sa-east-1', '', KEYS + 'AWS_DEFAULT_REGION'),
    refused('us-east-2 AWS_DEFAULT_REGION eu-west-1', KEYS, url=ARN),
    refused('us-east-2 machine sa-east-1', KEYS + 'AWS_DEFAULT_REGION', url=ARN),
]

SERVICES = '[default];endpoint_url={a};services=local;[services local];dynamodb=;  endpoint_url={b}'
ENDPOINTS = [
    same('b DynamoDB', KEYS + 'AWS_ENDPOINT_URL_DYNAMODB={b}'),
    same('a DynamoDB', KEYS, SERVICES),
    same('b DynamoDB', KEYS + 'AWS_ENDPOINT_URL', SERVICES),
    same('b DynamoDB', KEYS + 'AWS_ENDPOINT_URL', '[default];endpoint_url={b}'),
    same('CONNECT dynamodb.eu-west-1.amazonaws.com:443', AT_AWS),
    same('CONNECT dynamodb.eu-west-1.amazonaws.com', AT_AWS + 'AWS_ENDPOINT_URL={a} AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true'),
    same('CONNECT dynamodb.eu-west-1.amazonaws.com', AT_AWS, '[default];endpoint_url={a};ignore_configured_endpoint_urls=true'),
    same('CONNECT dynamodb-fips.us-east-2.', AT_AWS + 'AWS_USE_FIPS_ENDPOINT=true AWS_DEFAULT_REGION=us-east-2'),
    same('CONNECT dynamodb.eu-west-1.api.aws', AT_AWS, '[default];use_dualstack_endpoint=true'),
    same('CONNECT 123456789012.ddb.eu-west-1.', AT_AWS + 'AWS_ACCOUNT_ID=123456789012'),
    same('CONNECT dynamodb.eu-west-1.', AT_AWS + 'AWS_ACCOUNT_ID=123456789012 AWS_ACCOUNT_ID_ENDPOINT_MODE=disabled'),
    same('CONNECT sts.eu-west-1.amazonaws.com', WEB + 'AWS_ENDPOINT_URL HTTPS_PROXY={proxy}'),
    refused('services typo', AT_AWS, '[default];services=typo'),
    refused('AWS_ENDPOINT_URL_DYNAMODB', KEYS + 'AWS_ENDPOINT_URL_DYNAMODB='),
    refused('AWS_USE_FIPS_ENDPOINT', AT_AWS + 'AWS_USE_FIPS_ENDPOINT=yes'),
]

PROXIES_AND_CAS = [
    same('tls DynamoDB', TLS),
    same('tls DynamoDB', TLS + 'AWS_CA_BUNDLE REQUESTS_CA_BUNDLE={home}/other.pem', '[default];ca_bundle={home}/ca.pem'),
    same('tls DynamoDB', TLS + 'AWS_CA_BUNDLE REQUESTS_CA_BUNDLE={home}/ca.pem'),
    same('a DynamoDB', KEYS + 'AWS_CA_BUNDLE={home}/missing HTTPS_PROXY=socks5://127.0.0.1:1'),
    same('proxy CONNECT', TLS + 'HTTPS_PROXY={proxy}'),
    same('proxy CONNECT', TLS + 'https_proxy={proxy} HTTPS_PROXY={b} HTTP_PROXY={b}'),
    same('proxy CONNECT', TLS + 'HTTPS_PROXY=127.0.0.1:{port} NO_PROXY=example.org,27.0.0.1'),
    same('Basic bWU6YUBiK2M=', TLS + 'HTTPS_PROXY=http://me:a%40b+c@127.0.0.1:{port}'),
    same('tls CONNECT', TLS + 'HTTPS_PROXY={tls}'),
    same('tls DynamoDB', TLS + 'HTTPS_PROXY={proxy} https_proxy='),
    same('tls DynamoDB', TLS + 'HTTPS_PROXY={proxy} NO_PROXY=example.org,127.0.0.1'),
    same('tls DynamoDB', TLS + 'HTTPS_PROXY={proxy} no_proxy=*'),
    same('tls DynamoDB', TLS + 'ALL_PROXY={proxy}'),
    same('proxy CONNECT', SIGN_IN_BY_PROXY, ASSUME + BASE),
    same('proxy CONNECT', SIGN_IN_BY_PROXY + WEB),
    same('proxy CONNECT', SIGN_IN_BY_PROXY, SSO + 'sso_session=expired;[sso-session expired];' + PORTAL),
    differs('proxy CONNECT', '', TLS + 'HTTP_PROXY={proxy}'),
    differs('proxy CONNECT', '', TLS + '-Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort={port} HTTPS_PROXY={b}'),
    refused('NO_PROXY HTTPS_PROXY', TLS + 'HTTPS_PROXY=socks5://127.0.0.1:1'),
    refused('NO_PROXY HTTPS_PROXY 127.0.0.1:1', TLS + 'HTTPS_PROXY=http://127.0.0.1:1'),
    refused('role_arn HTTPS_PROXY NO_PROXY', SIGN_IN_BY_PROXY + 'HTTPS_PROXY=http://127.0.0.1:1', ASSUME + BASE),
    refused('AWS_CA_BUNDLE missing', TLS + 'AWS_CA_BUNDLE={home}/missing'),
    refused('AWS_CA_BUNDLE PEM', TLS + 'AWS_CA_BUNDLE={home}/token'),
    refused('AWS_CA_BUNDLE trusted', TLS + 'AWS_CA_BUNDLE={home}/other.pem'),
]

FILES = {
    'token': 'jwt-token',
    'other': '[default]\naws_access_key_id=other\naws_secret_access_key=x\n',
    'boto': '[Credentials]\naws_access_key_id=boto\naws_secret_access_key=x\n',
    'ec2': 'AWSAccessKeyId=ec2\nAWSSecretKey=x\n',
    'process.json': json.dumps({'Version': 1, 'AccessKeyId': 'process', 'SecretAccessKey': 'x'}),
}
SSO_TOKENS = {
    'https://portal.example/start': {'accessToken': 'of-portal', 'expiresAt': NEVER},
    'https://portal.example/ended': {'accessToken': 'ended', 'expiresAt': '2020-01-01T00:00:00Z'},
    'work': {'accessToken': 'of-session', 'expiresAt': NEVER},
    'expired': {'accessToken': 'old', 'expiresAt': '2020-01-01T00:00:00Z', 'refreshToken': 'refresh', 'clientId': 'client',
                'clientSecret': 'x', 'registrationExpiresAt': NEVER, 'startUrl': 'https://portal.example/start',
                'region': 'us-east-1'},
}


class Outcome:
    def __init__(self, line, calls):
        self.result, self.warnings = line[1:].rstrip('\n').split('\t')
        self.calls = set(calls)

    def __repr__(self):
        return f'{self.result}; warnings: {self.warnings!r}; calls: {sorted(self.calls)}'


class Comparison:
    """The servers, one JVM and one Python."""

    def __init__(self, place):
        if not shutil.which('openssl'):
            raise Skip('there is no openssl')
        self.home, self.calls = Path(place.folder()), set()
        (self.home / '.aws/sso/cache').mkdir(parents=True)
        certificate(self.home, 'other')
        servers = {name: Server(name, self.calls, certificate(self.home, 'ca') if name == 'tls' else None)
                   for name in ('a', 'b', 'tls', 'proxy')}
        for server in servers.values():
            place.stack.callback(server.shutdown)
        self.values = {name: server.url for name, server in servers.items()}
        self.values.update(home=self.home, port=servers['proxy'].server_port)
        java = os.path.join(os.environ['JAVA_HOME'], 'bin', 'java') if 'JAVA_HOME' in os.environ else 'java'
        self.drivers = [self.start(place, command) for command in (
            [java, '-XX:TieredStopAtLevel=1', '-Djdk.net.hosts.file=/dev/null', '--add-opens=java.base/java.util=ALL-UNNAMED',
             '-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider', '-Dslf4j.internal.verbosity=ERROR',
             '-cp', place.ours + '/../lib/*', DRIVERS / 'SettingsDriver.java'],
            [sys.executable, DRIVERS / 'settingsdriver.py'])]

    def start(self, place, command):
        driver = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                                  env={'PATH': os.environ['PATH'], 'HOME': str(self.home)})
        place.stack.enter_context(driver)
        place.stack.callback(driver.kill)
        return driver

    def outcome(self, driver, environment):
        for name, text in FILES.items():
            (self.home / name).write_text(text)
        ending = {'accessToken': 'ending', 'expiresAt': time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 290))}
        for session, token in {**SSO_TOKENS, 'https://portal.example/ending': ending}.items():
            (self.home / f'.aws/sso/cache/{hashlib.sha1(session.encode()).hexdigest()}.json').write_text(json.dumps(token))
        for name, text in (('config', environment.config), ('credentials', environment.credentials)):
            (self.home / '.aws' / name).write_text(text.format(**self.values).replace(';', '\n'))
        words = f'{USUAL} {environment.variables}'.format(**self.values).split()
        settings = {word.partition('=')[0]: word for word in words}
        self.calls.clear()
        print(environment.url, *(word for word in settings.values() if '=' in word), sep='\t', file=driver.stdin)
        line = driver.stdout.readline()
        assert line.startswith('='), f'a driver has ended, or printed {line!r}'
        return Outcome(line, self.calls)


@case('AWS settings: each has the effect that it has on boto3, or is named')
def settings_are_those_of_boto3(place):
    comparison = Comparison(place)
    rows = PROFILES + WAYS_TO_SIGN_IN + REGIONS + ENDPOINTS + PROXIES_AND_CAS
    wrong = []
    for check, environment in rows:
        ours, theirs = (comparison.outcome(driver, environment) for driver in comparison.drivers)
        if not check(ours, theirs):
            wrong.append(f'{vars(environment)}\n  Claviger: {ours}\n  boto3: {theirs}')
    assert not wrong, '\n'.join(wrong)
    return f'{len(rows)} environments'
