/** Entry point for finding the owners of ports and data directories, which the CLI can use without loading the server. */
export { dataDirectoryOwner } from "@ferrite/storage/data-directory";
export { listenProblem, type WantedPort } from "./listen-trial.ts";
export { describeHolder, portHolder } from "./port-holder.ts";
export { memoryLimit } from "./memory-limit.ts";
