// Builds dist/ in a checkout. npm runs it before it packs the folder or installs it by its path.
const { execFileSync, execSync } = require("node:child_process");
const { existsSync, rmSync, writeFileSync } = require("node:fs");

const COMPILER = "node_modules/typescript/bin/tsc";

process.chdir(__dirname);
// An unpacked package has no sources.
if (existsSync("src")) {
  // Standard output belongs to `npm pack`.
  const options = { stdio: ["ignore", 2, 2] };
  if (!existsSync(COMPILER)) {
    // The flags override those that the calling npm passes down.
    execSync("npm ci --prefix . --global=false --dry-run=false --include=dev --ignore-scripts"
      + " --no-audit --no-fund", options);
  }
  rmSync("dist", { recursive: true, force: true });
  execFileSync(process.execPath, [COMPILER], options);
  // Bundlers take this copy for both `import` and `require`, by the export condition "module".
  // In a bundle that is an ES module, CommonJS could not require Node's own modules.
  execFileSync(process.execPath, [
    COMPILER, "--module", "es2022", "--moduleResolution", "bundler", "--declaration", "false",
    "--noCheck", "--outDir", "dist/module",
  ], options);
  writeFileSync("dist/module/package.json", '{ "type": "module" }\n');
}
