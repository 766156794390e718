#!/usr/bin/env node
// @ts-check
/**
 * The `ferrite` launcher of the installed package. It reports a missing requirement, or starts the real program. Even
 * very old versions of Node.js must be able to parse it, so it uses CommonJS and no recent syntax.
 */
"use strict";
/* oxlint-disable eslint/no-var, unicorn/prefer-node-protocol -- see above */
var existsSync = require("fs").existsSync;
var path = require("path");

var MAJOR_MIN = 26;
/** The oldest major version of Node.js on which the launcher can download a newer one. */
var DOWNLOAD_MAJOR_MIN = 20;

/** @param {readonly string[]} lines */
function refuse(lines) {
  process.stderr.write("ferrite: " + lines.join("\n         ") + "\n");
  process.exitCode = 1;
}

var version = process.versions.node.split(".").map(Number);
var program = path.join(__dirname, "../../dist/cli/bin.js");

if (version[0] < DOWNLOAD_MAJOR_MIN) {
  refuse([
    "this is Node.js " + process.versions.node + "; Ferrite needs 26 or newer.",
    "Install one from https://nodejs.org, or with the version manager you use (`nvm install 26`), and run this again.",
  ]);
} else if (!existsSync(program)) {
  refuse([
    "this copy was never compiled: it was installed from a git URL with install scripts " +
      "disabled.",
    "Allow them for this package and install it again: with npm `--ignore-scripts=false`, with pnpm",
    "`--allow-build=...`, as its own message says.",
  ]);
} else if (version[0] < MAJOR_MIN) {
  void import("./runtime.mjs");
} else {
  // Tools do not follow an import by URL, so checking this file does not pull in the whole compiled product.
  void import(require("url").pathToFileURL(program).href);
}
