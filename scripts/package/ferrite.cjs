#!/usr/bin/env node
// @ts-check
/**
 * The program `ferrite` of the installed package: says what is missing, or starts the real one. It has to be understood by
 * every Node.js that somebody may have, hence CommonJS and no syntax of this decade.
 */
"use strict";
/* oxlint-disable eslint/no-var, unicorn/prefer-node-protocol -- see above */
var existsSync = require("fs").existsSync;
var path = require("path");

var MAJOR_MIN = 26;
/** The first that can download a newer one. */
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
  // By its address, which no tool follows: to check this file is not to check the whole product, compiled.
  void import(require("url").pathToFileURL(program).href);
}
