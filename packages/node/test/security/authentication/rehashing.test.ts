import { describe, expect, it } from "vitest";
import { parseStoredPassword } from "@ferrite/acl";
import { LoginWorld as World, POLICY } from "./support/login-world.ts";
import { storedPassword } from "./support/stored-password.ts";
import { settled } from "./support/virtual-time.ts";

describe("A stored password hash with fewer iterations than configured", () => {
  it("is recomputed at login, and the new hash is proposed to the cluster only once", async () => {
    const world = new World([{ name: "alice", passwords: [storedPassword("right", POLICY)] }]);
    const [oldStored] = world.users.table.get("alice")!.passwords;
    world.policy = 4 * POLICY;
    world.hashing.isHeld = true;
    const elsewhere = { address: "2001:db8::2" };
    const attempts = [world.login("alice", "right"), world.login("alice", "right", elsewhere)];
    world.hashing.release();
    await Promise.all(attempts);
    expect(world.hashing.orders.map((order) => order.lane)).toEqual([
      "remote",
      "remote",
      "background",
    ]);
    world.hashing.release();
    await settled();
    expect(world.rehashes.length).toBe(1);
    const [{ newStored, ...proposal }] = world.rehashes;
    expect(proposal).toEqual({ name: "alice", userId: 0, oldStored });
    expect(parseStoredPassword(newStored).iterations).toBe(4 * POLICY);
    world.hashing.isHeld = false;
    world.users.set({ name: "alice", passwords: [newStored] });
    expect(await world.login("alice", "right")).toBe("accepted");
    await settled();
    expect(world.rehashes.length).toBe(1);
  });

  it("is proposed for replacement again at a later login, but only after the first proposal has finished without replacing it", async () => {
    const world = new World([{ name: "alice", passwords: [storedPassword("right", POLICY)] }]);
    world.policy = 4 * POLICY;
    const outcome = Promise.withResolvers<void>();
    world.agreed = outcome.promise;
    for (let count = 0; count < 3; count++) {
      await world.login("alice", "right");
      await settled();
    }
    expect(world.rehashes.length).toBe(1);
    outcome.resolve();
    await settled();
    await world.login("alice", "right");
    await settled();
    expect(world.rehashes.length).toBe(2);
  });

  it("is not rehashed if it was replaced while the job was queued", async () => {
    const world = new World([{ name: "alice", passwords: [storedPassword("right", POLICY)] }]);
    world.policy = 4 * POLICY;
    world.hashing.isHeld = true;
    const attempt = world.login("alice", "right");
    world.hashing.release();
    expect(await attempt).toBe("accepted");
    world.users.set({ name: "alice", passwords: [storedPassword("right", 4 * POLICY)] });
    world.hashing.release();
    await settled();
    expect(world.rehashes).toEqual([]);
  });

  it("is not rehashed after a wrong password, and neither is a hash with more iterations than configured", async () => {
    const world = new World([{ name: "alice", passwords: [storedPassword("right", POLICY)] }]);
    world.policy = POLICY / 2;
    expect(await world.login("alice", "right")).toBe("accepted");
    world.policy = 2 * POLICY;
    await world.login("alice", "wrong");
    await settled();
    expect(world.rehashes).toEqual([]);
  });

  it("is rehashed at the next login if the hashing service was busy", async () => {
    const world = new World([{ name: "alice", passwords: [storedPassword("right", POLICY)] }]);
    world.policy = 4 * POLICY;
    world.hashing.isHeld = true;
    const attempt = world.login("alice", "right");
    world.hashing.release();
    expect(await attempt).toBe("accepted");
    world.hashing.outcome = { kind: "busy" };
    world.hashing.release();
    await settled();
    world.hashing.outcome = null;
    world.hashing.isHeld = false;
    world.authenticator.forgetVerified();
    await world.login("alice", "right");
    await settled();
    expect(world.rehashes.length).toBe(1);
  });
});
