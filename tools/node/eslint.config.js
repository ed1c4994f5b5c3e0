const typescript = require("typescript-eslint");

module.exports = typescript.config(
  ...typescript.configs.recommended,
  { rules: { eqeqeq: "error", "max-len": ["error", 100] } },
  {
    files: ["**/*.mjs"],
    languageOptions: {
      globals: {
        AbortController: "readonly", AbortSignal: "readonly", console: "readonly", fetch: "readonly",
      },
    },
    rules: { "no-undef": "error" },
  },
  {
    files: ["src/**/*.{ts,mts}"],
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
    },
  },
);
