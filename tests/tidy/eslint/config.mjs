// ESLint's recommended rules, for the console's page and the Node.js clients of the tests.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["services/**/*.{js,jsx}"], languageOptions: { globals: globals.browser } },
  { ignores: ["services/**"], languageOptions: { globals: globals.node } },
  { files: ["**/*.jsx"], languageOptions: { parserOptions: { ecmaFeatures: { jsx: true } } } },
];
