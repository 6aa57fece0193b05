const ofNode = ['AbortController', 'AbortSignal', 'URLSearchParams', 'clearTimeout', 'console', 'fetch', 'process', 'setTimeout'];

module.exports = [
  require('@eslint/js').configs.recommended,
  { languageOptions: { globals: Object.fromEntries(ofNode.map(name => [name, 'readonly'])) } },
];
