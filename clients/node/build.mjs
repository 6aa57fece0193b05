// Completes what tsc has written: the source of the worker thread as a string, and the ES module for bundlers.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';

const options = { bundle: true, platform: 'node', target: 'node26', logLevel: 'warning' };
const source = resolve('dist/worker-source.js');

const { outputFiles } = await build({ ...options, entryPoints: ['src/worker.ts'], minify: true, write: false });
writeFileSync(source, `exports.WORKER_SOURCE = ${JSON.stringify(outputFiles[0].text)};\n`);
await build({
  ...options,
  entryPoints: ['src/module.mjs'],
  format: 'esm',
  outfile: 'dist/index.mjs',
  plugins: [{ name: 'worker', setup: each => each.onResolve({ filter: /worker-source$/ }, () => ({ path: source })) }],
});
