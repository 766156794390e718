#!/usr/bin/env node
// @ts-check
/** The `ferrite` of the installed package. It reports an old Node.js or a missing build, or loads the program into this process. */
"use strict";
require("../node-check.cjs");

const { existsSync } = require("node:fs");
const { join } = require("node:path");
const { pathToFileURL } = require("node:url");

const program = join(__dirname, "../../dist/cli/bin.js");

if (existsSync(program)) {
  // Tools do not follow an import by URL, so checking this file does not pull in the whole compiled product.
  void import(pathToFileURL(program).href);
} else {
  process.stderr.write(
    "ferrite: this copy was never compiled: it was installed from a git URL with install scripts disabled.\n" +
      "Allow them for this package and install it again: with npm `--ignore-scripts=false`, with pnpm `--allow-build=...`, " +
      "as its own message says.\n",
  );
  process.exitCode = 1;
}
