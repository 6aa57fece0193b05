import js from '@eslint/js';
import ts from 'typescript-eslint';

const globals = Object.fromEntries(Object.getOwnPropertyNames(globalThis).map(name => [name, 'readonly']));

export default [
  { ignores: ['**/dist'] },
  js.configs.recommended,
  { languageOptions: { globals } },
  ...ts.configs.recommendedTypeChecked.map(config => ({ ...config, files: ['**/*.ts'] })),
  {
    files: ['**/*.ts'],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
  },
];
