// The rules for new JavaScript and TypeScript files: those that ESLint and typescript-eslint recommend.
import js from "@eslint/js";
import globals from "globals";
import typescript from "typescript-eslint";

const PAGES = ["gateway/pages/**", "tools/site/theme/**"];

export default [
    js.configs.recommended,
    ...typescript.configs.recommended.map(config => ({ ...config, files: ["**/*.{ts,mts,cts}"] })),
    { files: PAGES, languageOptions: { globals: globals.browser } },
    { ignores: PAGES, languageOptions: { globals: globals.node } },
];
