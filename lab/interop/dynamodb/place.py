"""Where the cases run: an emulated DynamoDB with a table for each layout, programs, and what has to be ended."""

import os
import urllib.request

import boto3
from botocore.config import Config

from cases import START_TIMEOUT, TIMEOUT, Skip
from driver import Driver
from programs import Programs
from support import DynamoDb, Missing, environment, free_port, run, temporary_folder

LYNK_TABLE = 'interop-lynk'
DYNALOCK_TABLE = 'interop-dynalock'


def set_environment():
    """Gives this process, and so all that it starts, a region and credentials, and nobody's settings."""
    variables = environment(AWS_REGION='eu-west-1', AWS_DEFAULT_REGION='eu-west-1')
    os.environ.clear()
    os.environ.update(variables)


class Emulator:
    """An emulated DynamoDB of the suite's own, beside one that the user may run."""

    def __init__(self, stack, ours):
        log = stack.enter_context(temporary_folder('interop-dynamodb-')) / 'log'
        try:
            self.endpoint = stack.enter_context(DynamoDb(log=log)).endpoint
        except Missing as missing:
            raise Skip(missing) from None
        os.environ['AWS_ENDPOINT_URL_DYNAMODB'] = self.endpoint
        self.client = boto3.client('dynamodb', endpoint_url=self.endpoint)
        for table, layout in ((LYNK_TABLE, 'lynk'), (DYNALOCK_TABLE, 'dynalock')):
            run(ours + '/claviger', 'table', 'create', table, '--layout', layout, variables=os.environ)

    def item(self, table, **key):
        """An item as it is in the table, or None."""
        return self.client.get_item(TableName=table, ConsistentRead=True, Key={
            name: {'S': value} for name, value in key.items()}).get('Item')


class Shared(Programs):
    """What the cases of one lane have in common: the emulator, drivers that no case ends, and a moto server."""

    def __init__(self, distribution, work, emulator):
        super().__init__(distribution)
        self.work = work
        self.emulator = emulator
        self.drivers = {}
        self.moto_endpoint = None
        self.place = None
        self.closed = False

    def new_place(self):
        """A place for the next case."""
        self.place = Place(self)
        return self.place

    def driver(self, name, command):
        """The driver of that name, started anew if it has ended."""
        known = self.drivers.get(name)
        if known and known.program.process.poll() is None:
            return known
        if known:
            self.drivers.pop(name)
            raise AssertionError('the driver %s has ended: %s' % (name, known.program.stderr[-4000:]))
        self.drivers[name] = started = self.ended_with_the_case(Driver(command))
        return started

    def moto(self):
        """A server with the service that finds tables by their tags, which the emulator has not; returns its endpoint."""
        if self.moto_endpoint is None:
            program = os.path.join(self.work, 'venv-moto', 'bin', 'moto_server')
            if not os.path.exists(program):
                raise Skip('there is no moto server, see lab/target/dynamodb-interop/venv-moto.log')
            port = free_port()
            self.start([program, '-H', '127.0.0.1', '-p', port]).await_ports(port)
            endpoint = 'http://127.0.0.1:%d' % port
            # The first question about tags makes moto load some sixty services, which must not count as a case's time.
            patient = Config(read_timeout=START_TIMEOUT)
            boto3.session.Session().client('resourcegroupstaggingapi', endpoint_url=endpoint, config=patient).get_resources()
            self.moto_endpoint = endpoint
        return self.moto_endpoint

    def close(self):
        """Ends everything, also what a case has started that still runs since the suite was stopped."""
        self.closed = True
        if self.place:
            self.place.stack.close()
        self.stack.close()


class Place(Programs):
    """What a case is given. It ends all that was started through it."""

    def __init__(self, shared):
        super().__init__(shared.distribution)
        self.shared = shared
        self.emulator = shared.emulator

    def ended_with_the_case(self, started):
        super().ended_with_the_case(started)
        if self.shared.closed:
            self.stack.close()
            raise Skip('the suite was stopped')
        return started

    def claviger(self, *words, env=None):
        return self.run([self.ours + '/claviger', *words], env)

    def new_driver(self, command):
        return self.ended_with_the_case(Driver(command))

    def lynk_program(self):
        return os.path.join(self.shared.work, 'venv', 'bin', 'lynk')

    def empty_moto(self):
        """The lane's moto server, with nothing in it; returns its endpoint."""
        endpoint = self.shared.moto()
        urllib.request.urlopen(endpoint + '/moto-api/reset', data=b'', timeout=TIMEOUT).read()
        return endpoint
