// @ts-check
/**
 * Exits with a clear message on a Node.js that is too old. Every npm script and the installed `ferrite` load this file before anything
 * that such a version could not parse, so it uses CommonJS and no recent syntax.
 */
"use strict";

const MAJOR_MIN = 26;

if (Number.parseInt(process.versions.node, 10) < MAJOR_MIN) {
  process.stderr.write(
    `ferrite: this is Node.js ${process.versions.node}; Ferrite needs ${MAJOR_MIN} or newer.\n` +
      `Install it from https://nodejs.org or with your version manager (\`nvm install ${MAJOR_MIN}\`), and run this again.\n`,
  );
  process.exit(1);
}
