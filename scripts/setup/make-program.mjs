// @ts-check
// Runs on the project's Node.js, because the bundler needs a newer version than `npm start` does.
import { root } from "./prepare.mjs";
import { makeProgram } from "./program.mjs";

await makeProgram(root);
