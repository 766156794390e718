/** What else runs on this machine. Apart from the package's main door, so that the command line can look without a server. */
export { dataDirectoryOwner } from "@ferrite/storage/data-directory";
export { listenProblem, type WantedPort } from "./listen-trial.ts";
export { describeHolder, portHolder } from "./port-holder.ts";
