import { KeyspaceError } from "@ferrite/storage";
import { expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { RunnableCommand } from "../../../src/engine/commands/command.ts";
import type { ClientStream } from "../../../src/server/redis/client/client-stream.ts";
import { commandThrew } from "../../../src/server/redis/dispatch/command-runner.ts";

const table = createCommandTable();

it.each([
  ["config|set", new Error("planted")],
  ["acl|setuser", new Error("planted")],
  ["client|pause", new Error("planted")],
  ["subscribe", new Error("planted")],
  ["get", new KeyspaceError("INVARIANT", "planted")],
])(
  "an exception that may leave the node's state inconsistent is rethrown to stop the node: the command %s throws %s",
  (name, error) => {
    const command = table.byName(name) as RunnableCommand;
    expect(() => commandThrew({} as ClientStream, command, error)).toThrow("planted");
  },
);
