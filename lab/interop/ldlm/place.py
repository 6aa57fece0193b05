"""Where the cases run: servers of three kinds on free ports of the loopback, and what has to be ended."""

import os

import certificates
from cases import Skip
from programs import Programs
from support import free_port
from wire import Wire

HERE = os.path.dirname(os.path.abspath(__file__))
SERVERS = os.environ.get('LDLM_SERVERS', 'serve ldlm-server').split()


class Server:
    """A server that runs: `serve` is claviger serve, `ldlm-server` ours, `original` the original."""

    def __init__(self, kind, program, grpc, http, ipc_socket, security):
        self.kind, self.program, self.grpc, self.http, self.ipc_socket = kind, program, grpc, http, ipc_socket
        self.security = security

    @property
    def address(self):
        return '127.0.0.1:%d' % self.grpc

    def client_options(self):
        """What a client needs to be let in, as a driver's `open` takes it."""
        options = {}
        if 'password' in self.security:
            options['password'] = self.security['password']
        if self.security.get('tls'):
            # The certificates are for the name, and for the address.
            options['tls'] = {'ca_file': certificates.path('ca.pem')}
        if self.security.get('mutual'):
            options['tls'].update(cert_file=certificates.path('client.pem'), key_file=certificates.path('client.key'))
        return options

    def wire(self, **options):
        return Wire(self.address, **dict(self.client_options(), **options))


class Lane:
    """Cases that run one after the other, and share their servers."""

    def __init__(self, distribution, work):
        self.distribution, self.work = distribution, work
        self.servers = {}
        self.place = None
        self.closed = False

    def new_place(self):
        if self.closed:
            raise SystemExit  # Ends the thread of this lane.
        self.place = Place(self.distribution, self.work, self.servers)
        return self.place

    def close(self):
        self.closed = True
        if self.place:
            self.place.stack.close()
        for server in list(self.servers.values()):
            server.place.stack.close()


class Place(Programs):
    """What a case is given. It ends all that was started through it."""

    def __init__(self, distribution, work, servers):
        super().__init__(distribution)
        self.work = work
        self.original = os.environ.get('LDLM_ORIGINAL', os.path.join(work, 'original'))
        self.servers = servers

    def original_program(self, name):
        program = os.path.join(self.original, name)
        if not os.access(program, os.X_OK):
            raise Skip('there is no %s of the original in %s' % (name, self.original))
        return program

    def server(self, kind):
        """The server of that kind that the cases share; started anew if a case has ended it."""
        server = self.servers.get(kind)
        if server and server.program.process.poll() is None:
            return server
        if server:
            self.servers.pop(kind)
            raise AssertionError('the shared server %s has ended: %s' % (kind, server.program.stderr[-4000:]))
        shared = Place(self.distribution, self.work, self.servers)
        self.servers[kind] = shared.new_server(kind)
        self.servers[kind].place = shared
        return self.servers[kind]

    def new_server(self, kind, *arguments, grpc=0, ipc_socket=None, **security):
        """Starts one: `password`, `tls`, `mutual` (client certificates); `grpc` is its port, 0 for a free one."""
        options = []
        if 'password' in security:
            options += ['--password', security['password']]
        if security.get('tls'):
            option = '--tls-%s' if kind == 'serve' else '--tls_%s'
            options += [option % 'cert', certificates.path('server.pem'), option % 'key', certificates.path('server.key')]
        if security.get('mutual'):
            options += ['--client-ca' if kind == 'serve' else '--client_ca', certificates.path('ca.pem')]
        ipc_socket = ipc_socket or os.path.join(self.folder(), 'ipc.sock')
        start = self._serve if kind == 'serve' else self._ldlm_server
        # The kernel gives such a port to no other socket, so a case can restart the server on it.
        return start(kind, grpc or free_port(), ipc_socket, [*options, *arguments], security)

    def _serve(self, kind, grpc, ipc_socket, options, security):
        program = self.serve('--text-port', 'off', '--grpc-port', grpc, '--http-port', 0, '--ipc-socket', ipc_socket, *options)
        return Server(kind, program, program.ports['grpc'], program.ports['http'], ipc_socket, security)

    def _ldlm_server(self, kind, grpc, ipc_socket, options, security):
        command = self.original_program('ldlm-server') if kind == 'original' else self.ours + '/ldlm-server'
        # Both log the port that was asked for, so 0 would not tell which it is.
        http = free_port()
        program = self.start([command, '-l', '127.0.0.1:%d' % grpc, '-r', '127.0.0.1:%d' % http,
                              '--ipc_socket_file', ipc_socket, *options])
        program.await_ports(grpc, http)
        return Server(kind, program, grpc, http, ipc_socket, security)
