export { arrayCommands } from "./array-commands.ts";
export { readCommands } from "./read-commands.ts";
export { scalarCommands } from "./scalar-commands.ts";
export { writeCommands } from "./write-commands.ts";
