// The entry for bundlers. Node gives the CommonJS build a default export, so programs may use one.
export * from './index';
export * as default from './index';
