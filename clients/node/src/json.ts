/** Lets `JSON.stringify` write a record or a holder: a `bigint` as a string, and bytes in Base64. */
export function withJson<T extends object>(data: T): T {
  return Object.defineProperty(data, 'toJSON', { value: toJSON, writable: true, configurable: true });
}

function toJSON(this: object): object {
  return Object.fromEntries(
    Object.entries(this).map(([name, value]: [string, unknown]) => {
      if (Buffer.isBuffer(value)) return [`${name}Base64`, value.toString('base64')];
      return [name, typeof value === 'bigint' ? String(value) : value];
    }),
  );
}
