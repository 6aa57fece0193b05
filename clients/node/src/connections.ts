import http from 'node:http';
import https from 'node:https';
import type { TLSSocket } from 'node:tls';
import { Answer } from './answer';
import { clearTimeout, now, setTimeout } from './clock';
import type { Settings } from './settings';
import type { Server } from './url';
import { type Cancellation, until } from './waiting';

const MAX_IDLE = 32;
const MAX_BODY_BYTES = 64 << 20;

export interface Message {
  readonly method: string;
  readonly path: string;
  readonly body?: string | Buffer;
  readonly headers?: http.OutgoingHttpHeaders;
  /** The time for which the server may keep the call waiting. */
  readonly waitMs?: number;
  /** A part of the path that no error may show. */
  readonly secret?: string;
  /** Whether the process may exit during the call. */
  readonly background?: boolean;
}

export interface NoAnswer {
  readonly reason: string;
  /** Whether the server may have received the call. */
  readonly sent: boolean;
  readonly timedOut?: boolean;
  /** Whether a repetition would fail in the same way. */
  readonly lasting?: boolean;
}

/** Sends single calls. Its own agents use no proxy and follow no redirect, so no secret can reach another host. */
export class Connections {
  readonly #module: typeof http | typeof https;
  readonly #headers: http.OutgoingHttpHeaders = {};
  readonly #credentials?: string;
  readonly #agent: http.Agent;
  /** Calls that wait leave the other connections to renewals, in case the process cannot open more. */
  readonly #waitingAgent: http.Agent;

  constructor({ tls, password }: Settings) {
    const options = {
      keepAlive: true,
      maxFreeSockets: MAX_IDLE,
      ...(tls && { secureContext: tls, rejectUnauthorized: true }),
    };
    this.#module = tls ? https : http;
    this.#agent = new this.#module.Agent(options);
    this.#waitingAgent = new this.#module.Agent(options);
    if (password !== undefined) {
      this.#credentials = Buffer.from(`:${password}`).toString('base64');
      this.#headers.authorization = `Basic ${this.#credentials}`;
    }
  }

  exchange(server: Server, message: Message, timeoutMs: number, cancel?: Cancellation): Promise<Answer | NoAnswer> {
    return until(cancel, done => {
      const { method, waitMs = 0, secret } = message;
      const sent = now();
      const request = this.#module.request({
        host: server.host,
        port: server.port,
        path: server.path + message.path,
        method,
        headers: { ...this.#headers, ...message.headers },
        agent: waitMs ? this.#waitingAgent : this.#agent,
      });
      let hasEnded = false;
      const abandon = (): void => {
        hasEnded = true;
        clearTimeout(timer);
        request.destroy();
      };
      const fail = (failure: NoAnswer): void => {
        if (hasEnded) return;
        abandon();
        // The other connections of that time are probably broken too.
        if (request.reusedSocket) this.closeIdle();
        done(failure);
      };
      const timer = setTimeout(
        () => fail({ reason: 'no answer in time', sent: true, timedOut: true }),
        timeoutMs + waitMs,
      ).unref();
      const broken = (error: Error): void => fail(describe(error, request));
      if (message.background) request.on('socket', socket => socket.unref());
      request.on('error', broken).on('response', response => {
        const chunks: Buffer[] = [];
        let length = 0;
        response.on('error', broken).on('data', (chunk: Buffer) => {
          chunks.push(chunk);
          if ((length += chunk.length) > MAX_BODY_BYTES)
            fail({ reason: 'its answer is too large', sent: true, lasting: true });
        });
        response.on('end', () => {
          hasEnded = true;
          clearTimeout(timer);
          const { statusCode = 0, headers } = response;
          done(
            new Answer(server, statusCode, Buffer.concat(chunks), headers.etag ?? '', sent, [
              secret,
              this.#credentials,
            ]),
          );
        });
      });
      request.end(message.body);
      return abandon;
    });
  }

  closeIdle(): void {
    for (const agent of [this.#agent, this.#waitingAgent]) {
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    }
  }
}

/** Describes a failure by its code alone. The error itself can refer to the call. */
function describe(error: NodeJS.ErrnoException, request: http.ClientRequest): NoAnswer {
  const { code, syscall } = (error as { errors?: NodeJS.ErrnoException[] }).errors?.at(-1) ?? error;
  if ((request.socket as TLSSocket | null)?.authorizationError) {
    return {
      reason: `its certificate is not trusted (${code}). Check the host name and tlsCa`,
      sent: false,
      lasting: true,
    };
  }
  if (code === 'EMFILE' || code === 'ENFILE') {
    return {
      reason: "this process has too many open files. Close some, or raise the limit with 'ulimit -n'",
      sent: false,
    };
  }
  if (code === 'ECONNREFUSED')
    return { reason: "connection refused. Is 'claviger serve' running, with this HTTP port?", sent: false };
  if (syscall === 'getaddrinfo') return { reason: `the host name cannot be resolved (${code})`, sent: false };
  if (syscall === 'connect') return { reason: `cannot connect (${code})`, sent: false };
  const advice = request.reusedSocket
    ? ''
    : '. Check that this is the HTTP port, and whether it needs TLS or a client certificate';
  return { reason: `the connection failed (${code})${advice}`, sent: true };
}
