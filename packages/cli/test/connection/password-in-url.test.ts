import { describe, expect, it } from "vitest";
import { parseLocation } from "../../src/connection/connection-options.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

describe.each(["import --from", "status --host", "audit verify trail --node"])(
  "ferrite %s",
  (command) => {
    it.each([
      "redis://:secret@localhost",
      "redis://:a/secret@localhost:1",
      "redis://user:a#secret@localhost",
      "rediss://user:a?secret@localhost",
      "redis://user:12/secret@localhost",
      "user:secret@localhost:1",
      "redis://localhost?password=secret",
    ])(
      "refuses the address %s because it contains a password, and does not echo the password",
      async (url) => {
        const world = new FakeWorld();
        expect(await run([...command.split(" "), url], world)).toBe(1);
        expect(world.errors).toContain("a password in a URL is visible to all users");
        expect(world.errors).not.toContain("secret");
      },
    );
  },
);

it.each(["redis://user@[::1]:7", "redis://user:@[::1]:7"])(
  "parseLocation() accepts the URL %s, which has a user name but no password",
  (url) => {
    expect(parseLocation(url)).toEqual({ host: "::1", port: 7, user: "user", tls: false });
  },
);
