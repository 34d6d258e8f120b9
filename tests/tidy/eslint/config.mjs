// ESLint's recommended rules, for the console's page and the Node.js clients of the tests.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["cmd/**/*.{js,jsx}"], languageOptions: { globals: globals.browser } },
  { ignores: ["cmd/**"], languageOptions: { globals: globals.node } },
  {
    files: ["**/*.jsx"],
    languageOptions: { parserOptions: { ecmaFeatures: { jsx: true } } },
    // ESLint 9, the last that runs on Debian 12's Node.js, does not count <Component /> as a use.
    rules: { "no-unused-vars": ["error", { varsIgnorePattern: "^[A-Z]", argsIgnorePattern: "^[A-Z]" }] },
  },
];
