/** A blocked client gets no data that its user may no longer read. */
import { expect, it } from "vitest";
import { clientsOfLoneNode } from "./lone-node.ts";

it("a blocked XREAD gets NOPERM if its user loses access to the key while waiting, and gets the data otherwise", async () => {
  const [admin, bob, eve] = await clientsOfLoneNode(3);
  for (const name of ["bob", "eve"]) {
    expect(await admin.ask("ACL", "SETUSER", name, "on", "nopass", "~s", "+xread")).toBe("+OK\r\n");
  }
  expect(await bob.ask("AUTH", "bob", "x")).toBe("+OK\r\n");
  expect(await eve.ask("AUTH", "eve", "x")).toBe("+OK\r\n");
  const answers = [bob, eve].map((client) =>
    client.ask("XREAD", "BLOCK", "0", "STREAMS", "s", "$"),
  );
  while (!(await admin.ask("INFO", "clients")).includes("blocked_clients:2")) continue;
  expect(await admin.ask("ACL", "SETUSER", "eve", "resetkeys")).toBe("+OK\r\n");
  await admin.ask("XADD", "s", "1-1", "field", "secret");
  const [served, refused] = await Promise.all(answers);
  expect(served).toContain("secret");
  expect(refused).toMatch(/^-NOPERM /);
});
