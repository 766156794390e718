/** Entry point for checking ports, data directories and memory, which the CLI can use without loading the server. */
export { dataDirectoryOwner } from "@ferrite/storage/data-directory";
export { listenProblem, type WantedPort } from "./listen-trial.ts";
export { memoryFacts } from "./memory-limit.ts";
