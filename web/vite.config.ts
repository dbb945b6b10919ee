/* vite.config.ts: one build for every place: addresses are relative. */
import { svelte } from "@sveltejs/vite-plugin-svelte";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vite";

import { wasmModules } from "./wasm_modules.ts";

/* What the module's wrapper loads in Node alone. */
const external = ["node:fs/promises"];

/* The package of bindings/wasm, by the names that it exports. */
const module = fileURLToPath(new URL("module", import.meta.url));

export default defineConfig({
  base: "./",
  plugins: [wasmModules(fileURLToPath(new URL(".", import.meta.url))), svelte()],
  resolve: {
    alias: [
      { find: /^qres$/, replacement: `${module}/qres.js` },
      { find: /^qres\/(.*)/, replacement: `${module}/$1.js` },
    ],
  },
  worker: { format: "es", rolldownOptions: { external } },
  build: {
    license: { fileName: "licences.md" },
    rolldownOptions: { external },
    target: "es2022",
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    /* One style sheet compresses much better than one for each page. */
    cssCodeSplit: false,
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
  },
});
