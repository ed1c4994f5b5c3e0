import typescript from "typescript-eslint";

export default typescript.config(
  ...typescript.configs.recommended,
  { rules: { eqeqeq: "error", "max-len": ["error", 100] } },
  {
    files: ["**/*.mjs"],
    languageOptions: { globals: { AbortController: "readonly", AbortSignal: "readonly" } },
    rules: { "no-undef": "error" },
  },
  {
    files: ["src/**/*.ts"],
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
    },
  },
);
