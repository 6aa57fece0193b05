/** The base class of all failures. Wrong arguments throw `TypeError` or `RangeError` instead. */
export class ClavigerError extends Error {
  /** False if the change did not happen. True if it perhaps happened. */
  readonly maybeApplied: boolean;
  /** The stable code of the server's refusal, or an empty text. */
  readonly code: string;

  constructor(message: string, options: { maybeApplied?: boolean; code?: string; cause?: unknown } = {}) {
    super(message, options);
    this.name = new.target.name;
    this.maybeApplied = options.maybeApplied ?? false;
    this.code = options.code ?? '';
  }
}

/** The lock was not granted in time. The request is withdrawn. */
export class LockBusyError extends ClavigerError {}

/** The lock is no longer held, so another client may have it. A write that it guarded did not happen. */
export class LockLostError extends ClavigerError {}

/** No server has responded in time. */
export class UnavailableError extends ClavigerError {}

/** A record did not meet the condition of a write. */
export class ConflictError extends ClavigerError {}

/** A job has used all its attempts without a success. The task did not run. */
export class AttemptsExhaustedError extends ClavigerError {}

/** The call was refused, and retrying it does not help. */
export class RejectedError extends ClavigerError {}

/** An operator has paused a job. It was not started, has not succeeded, and has used no attempt. */
export class JobPausedError extends RejectedError {}

/** The password is missing or wrong, or the client has no permission for the name. */
export class AccessDeniedError extends RejectedError {}

// A bundler renames classes, but not the keys of an object.
for (const [name, kind] of Object.entries({
  ClavigerError,
  LockBusyError,
  LockLostError,
  UnavailableError,
  ConflictError,
  AttemptsExhaustedError,
  RejectedError,
  JobPausedError,
  AccessDeniedError,
})) {
  for (const target of [kind, kind.prototype])
    Object.defineProperty(target, 'name', { value: name, writable: true, configurable: true });
}
