import pg from 'pg';

const FENCE = `INSERT INTO claviger_fence VALUES ($1, $2)
  ON CONFLICT (name) DO UPDATE SET token = $2 WHERE claviger_fence.token <= $2`;

const { DATABASE_PORT: port, DATABASE_PASSWORD: password } = process.env;
export const pool = new pg.Pool({ host: '127.0.0.1', port, user: 'app', database: 'app', password });

const log = error => console.error(`ERROR of the database: ${error}`);
pool.on('error', log).on('connect', connection => connection.on('error', log));

/** Runs a transaction within a lock. The database refuses it if a later holder has written. */
export async function transaction({ name, token }, work) {
  const connection = await pool.connect();
  try {
    await connection.query('BEGIN');
    if ((await connection.query(FENCE, [name, token])).rowCount === 0)
      throw new Error(`the token ${token} is outdated`);
    await work(connection);
    await connection.query('COMMIT');
    connection.release();
  } catch (error) {
    connection.release(error);
    throw error;
  }
}
