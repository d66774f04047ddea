// The rules of `tools/lint eslint` for all JavaScript of the project. They are in this folder
// because they import its packages.

import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: 'error', 'no-var': 'error' } },
  // These scripts run in Node, and send some of their functions to a browser.
  { files: ['**/*.mjs'], languageOptions: { globals: globals.nodeBuiltin } },
];
