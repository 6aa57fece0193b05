// The calls about a grant that both the application's thread and the worker thread send.
import { type Cancellation, ignore } from './cancellation';
import { steady } from './clock';
import { type Response, serialOf } from './response';
import { MARGIN_MS, renewalTimeoutMs } from './times';
import type { Transport } from './transport';
import type { Validity } from './validity';

/** A grant as plain data. */
export interface GrantId {
  /** The secret id of its request. */
  readonly id: string;
  readonly name: string;
  readonly token: bigint;
  readonly ttlMs: number;
}

export type Renewable = Omit<GrantId, 'name'>;

/** Extends the validity if the server confirms it. Returns nothing if no server has responded. */
export async function renew(
  transport: Transport,
  { id, token, ttlMs }: Renewable,
  validity: Validity,
  cancel: Cancellation,
  background = true,
): Promise<{ readonly loss?: string; readonly rejection?: string } | undefined> {
  const response = await transport
    .send({
      method: 'POST',
      path: `requests/${id}/renew`,
      secret: id,
      lane: 'renewals',
      responseTimeoutMs: renewalTimeoutMs(ttlMs),
      failed: 'cannot renew',
      background,
      cancel,
    })
    .catch(ignore);
  if (!response) return undefined;
  const [loss, validMs] = [lossOf(response, token), validMsOf(response, ttlMs)];
  if (loss) return { loss };
  if (validMs === undefined || serialOf(response.fields.token) === undefined)
    return { rejection: `the server has refused it (${response.reason})` };
  // The same token proves that the grant was held all the time, however late the response is read.
  validity.confirm(response.sent, validMs);
  return {};
}

/** Releases a grant, or withdraws a request. Returns nothing if no server has responded. */
export function endRequest(
  transport: Transport,
  id: string,
  unused: boolean,
  limitMs: number,
): Promise<Response | undefined> {
  return transport
    .send({
      method: 'DELETE',
      path: `requests/${id}${unused ? '?unused=true' : ''}`,
      secret: id,
      lane: 'endings',
      failed: 'cannot release',
      background: true,
      deadline: steady() + limitMs,
    })
    .catch(() => undefined);
}

export function validMsOf({ status, fields }: Response, ttlMs: number): number | undefined {
  return status === 200 && typeof fields.valid_seconds === 'number'
    ? Math.min(1000 * fields.valid_seconds, ttlMs - MARGIN_MS)
    : undefined;
}

/** Returns why the grant with this token has ended, if the response shows that. */
export function lossOf(response: Response, token: bigint): string | undefined {
  // The server's message asks for a DELETE, which this client sends by itself.
  if (response.status === 410) return response.code === 'revoked' ? 'an administrator has revoked it' : response.reason;
  const isOther = response.status === 200 && (serialOf(response.fields.token) ?? token) !== token;
  return isOther ? 'the server has ended it, and has granted it anew' : undefined;
}
