/** `worker.ts` with all that it imports. `build.mjs` makes it a string, because a bundler would leave a file behind. */
export declare const WORKER_SOURCE: string;
