/** The expected replies were recorded from redis-server 7.0.15. */
import { describe, expect, test } from "vitest";
import { AclWorld, storedForm, worldWith } from "./acl-world.ts";
import { OK, array, bulk, map, set } from "./raw-replies.ts";

describe("ACL SETUSER", () => {
  test("(F17) creates a user without permissions", async () => {
    const world = await worldWith(["bob"]);
    expect(await world.ask(["ACL", "LIST"])).toBe(
      array(bulk("user bob off resetchannels -@all"), bulk("user default on nopass ~* &* +@all")),
    );
  });

  test("preserves the bytes of names and patterns", async () => {
    const world = await worldWith(["b\xffb", "~\xc3\xa4*"]);
    expect(await world.ask(["ACL", "USERS"])).toBe(array(bulk("b\xffb"), bulk("default")));
    expect(await world.ask(["ACL", "LIST"])).toContain("user b\xffb off ~\xc3\xa4* ");
  });

  test.each(["a b", "a\0b", "a\tb", "a\nb", "a\vb", "a\fb", "a\rb", " "])(
    "(F28) refuses the name %j without hashing or proposing anything",
    async (name) => {
      const world = new AclWorld();
      expect(await world.ask(["ACL", "SETUSER", name, ">pw"])).toBe(
        "-ERR Usernames can't contain spaces or null characters\r\n",
      );
      expect(world.proposals).toEqual([]);
    },
  );

  test("(F28) accepts an empty name, as Redis does", async () => {
    const world = await worldWith([""]);
    expect(await world.ask(["ACL", "USERS"])).toBe(array(bulk(""), bulk("default")));
  });

  test("(S13) never proposes a plaintext password", async () => {
    const world = await worldWith(["bob", ">sesame"]);
    expect(JSON.stringify(world.proposals)).not.toContain("sesame");
    expect(world.proposals).toEqual([
      {
        proposal: { kind: "set", name: "bob", rules: [`#${storedForm("sesame")}`] },
        client: world.client,
      },
    ]);
  });

  test("(F27) leaves the user unchanged when a rule is invalid", async () => {
    const world = await worldWith(["bob", "on", "+get"]);
    const before = await world.ask(["ACL", "LIST"]);
    expect(await world.ask(["ACL", "SETUSER", "bob", "off", "+nonsense"])).toBe(
      "-ERR Error in ACL SETUSER modifier '+nonsense': Unknown command or category name in ACL\r\n",
    );
    expect(await world.ask(["ACL", "LIST"])).toBe(before);
  });

  test("refuses invalid rules before anything is hashed or proposed", async () => {
    const world = new AclWorld();
    expect(await world.ask(["ACL", "SETUSER", "bob", ">pw", "(+get"])).toBe(
      "-ERR Unmatched parenthesis in acl selector starting at '(+get'.\r\n",
    );
    expect(world.proposals).toEqual([]);
  });

  test("replies with the error if password hashing fails", async () => {
    const world = new AclWorld();
    expect(await world.ask(["ACL", "SETUSER", "bob", ">busy"])).toBe("-ERR too busy\r\n");
    expect(world.proposals).toEqual([]);
  });

  test("replies with the error if the change could not be committed", async () => {
    const world = new AclWorld();
    world.proposalError = "CLUSTERDOWN no leader is known";
    expect(await world.ask(["ACL", "SETUSER", "bob"])).toBe("-CLUSTERDOWN no leader is known\r\n");
  });

  test("does not reply before the change has been applied", () => {
    const world = new AclWorld();
    world.begin(["ACL", "SETUSER", "bob"]);
    expect([world.isWaiting, world.taken()]).toEqual([true, ""]);
  });

  test("applies the change but writes no reply if the client has disconnected", async () => {
    const world = new AclWorld();
    world.begin(["ACL", "SETUSER", "bob"]);
    world.leave();
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    expect(world.users.get("bob")).toBeDefined();
    expect(world.taken()).toBe("");
  });
});

describe("ACL GETUSER", () => {
  const rules = ["on", "~a*", "%R~b*", "&ch*", "+@read", "+get", "-mget", "(+set ~c* %W~d*)"];

  test("describes a user with selectors, in RESP2 and RESP3", async () => {
    const world = await worldWith(["bob", ...rules, ">pw"]);
    const values = (shape: typeof array, flags: typeof array): string =>
      shape(
        bulk("flags"),
        flags(bulk("on")),
        bulk("passwords"),
        array(bulk(storedForm("pw"))),
        bulk("commands"),
        bulk("-@all +@read -mget"),
        bulk("keys"),
        bulk("~a* %R~b*"),
        bulk("channels"),
        bulk("&ch*"),
        bulk("selectors"),
        array(
          shape(
            bulk("commands"),
            bulk("-@all +set"),
            bulk("keys"),
            bulk("~c* %W~d*"),
            bulk("channels"),
            bulk(""),
          ),
        ),
      );
    expect(await world.ask(["ACL", "GETUSER", "bob"])).toBe(values(array, array));
    expect(await world.ask(["ACL", "GETUSER", "bob"], 3)).toBe(values(map, set));
  });

  test("describes the default user", async () => {
    const reply = await new AclWorld().ask(["ACL", "GETUSER", "default"], 3);
    expect(reply).toBe(
      map(
        bulk("flags"),
        set(bulk("on"), bulk("nopass")),
        bulk("passwords"),
        array(),
        bulk("commands"),
        bulk("+@all"),
        bulk("keys"),
        bulk("~*"),
        bulk("channels"),
        bulk("&*"),
        bulk("selectors"),
        array(),
      ),
    );
  });

  test("replies null for an unknown user", async () => {
    const world = new AclWorld();
    expect(await world.ask(["ACL", "GETUSER", "nobody"])).toBe("$-1\r\n");
    expect(await world.ask(["ACL", "GETUSER", "nobody"], 3)).toBe("_\r\n");
  });

  test.each([
    ["sanitize-payload", "sanitize-payload"],
    ["skip-sanitize-payload", "skip-sanitize-payload"],
  ])("shows the flag %s if the user has it", async (rule, flag) => {
    const world = await worldWith(["bob", rule]);
    expect(await world.ask(["ACL", "GETUSER", "bob"])).toContain(array(bulk("off"), bulk(flag)));
  });

  test("appends the Ferrite-specific fields expire-at and ops-per-sec to Redis' fields, if they are set", async () => {
    const world = await worldWith(["bob", "expire-at=2000000000", "ops-per-sec=50"]);
    const reply = await world.ask(["ACL", "GETUSER", "bob"], 3);
    expect(reply.startsWith("%8\r\n")).toBe(true);
    expect(reply.endsWith(`${bulk("expire-at")}:2000000000\r\n${bulk("ops-per-sec")}:50\r\n`)).toBe(
      true,
    );
  });
});

describe("ACL DELUSER", () => {
  test("(F98) deletes several users in a single change, and counts only the users that existed", async () => {
    const world = await worldWith(["a"], ["b"], ["c"]);
    expect(await world.ask(["ACL", "DELUSER", "a", "b", "nobody", "a"])).toBe(":2\r\n");
    expect(await world.ask(["ACL", "USERS"])).toBe(array(bulk("c"), bulk("default")));
    expect(world.proposals.at(-1)?.proposal).toEqual({
      kind: "delete",
      names: ["a", "b", "nobody", "a"],
    });
  });

  test("deletes no user if the default user is among the named users", async () => {
    const world = await worldWith(["a"]);
    expect(await world.ask(["ACL", "DELUSER", "a", "default"])).toBe(
      "-ERR The 'default' user cannot be removed\r\n",
    );
    expect(world.users.get("a")).toBeDefined();
  });

  test("replies with the error if the change could not be committed", async () => {
    const world = new AclWorld();
    world.proposalError = "UNKNOWNOUTCOME the leader was lost";
    expect(await world.ask(["ACL", "DELUSER", "a"])).toBe(
      "-UNKNOWNOUTCOME the leader was lost\r\n",
    );
  });
});

describe("the ACL file", () => {
  test("is written by ACL SAVE, which replies with OK or with the write error", async () => {
    const world = new AclWorld();
    expect(await world.ask(["ACL", "SAVE"])).toBe(OK);
    world.saveError = "ERR the file system is read-only";
    expect(await world.ask(["ACL", "SAVE"])).toBe("-ERR the file system is read-only\r\n");
    expect(world.saves).toBe(2);
  });

  test("(F51) (F99) replaces all users on ACL LOAD, in one cluster-wide change", async () => {
    const world = await worldWith(["old"]);
    world.file = {
      ok: true,
      lines: ["user default on nopass ~* &* +@all", "user new on resetchannels -@all"],
    };
    expect(await world.ask(["ACL", "LOAD"])).toBe(OK);
    expect(await world.ask(["ACL", "USERS"])).toBe(array(bulk("default"), bulk("new")));
    expect(world.proposals.at(-1)).toEqual({
      proposal: { kind: "replace", lines: world.file.lines },
      client: world.client,
    });
  });

  test("(F55) is rejected by ACL LOAD if a line is invalid: nothing changes, and the error names the line", async () => {
    const world = await worldWith(["old"]);
    const changes = world.proposals.length;
    world.file = { ok: false, errorText: "ERR /data/acl.conf:3: no such rule" };
    expect(await world.ask(["ACL", "LOAD"])).toBe("-ERR /data/acl.conf:3: no such rule\r\n");
    expect(world.proposals).toHaveLength(changes);
  });

  test("is not loaded if the change cannot be committed, and ACL LOAD replies with that error", async () => {
    const world = new AclWorld();
    world.proposalError = "CLUSTERDOWN no leader is known";
    expect(await world.ask(["ACL", "LOAD"])).toBe("-CLUSTERDOWN no leader is known\r\n");
  });
});
