/** The connection commands. */
export { auth } from "./auth.ts";
export { client } from "./client.ts";
export { echo, ping, quit, reset, select } from "./basic-commands.ts";
export { hello } from "./hello.ts";
