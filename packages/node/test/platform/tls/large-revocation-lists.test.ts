import { X509Certificate } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { REVOCATION_BYTES_AT_ONCE } from "../../../src/platform/tls/limits.ts";
import {
  extension,
  FIRST_OF_MANY,
  makeAuthority,
  makeList,
  makeListDer,
  makeNode,
  manyEntries,
  reasonCode,
  type ListOptions,
} from "./certificate-maker.ts";
import { CredentialWorld } from "./credential-world.ts";
import { sequence } from "./der-maker.ts";

const COUNT = 20_000;
const REASON = reasonCode(4);
const LAST = FIRST_OF_MANY + BigInt(COUNT - 1);

/** A test environment for TLS credentials whose revocation list is large enough to be parsed in a worker thread. */
class ListedWorld extends CredentialWorld {
  readonly withList: CredentialWorld["files"] = { ...this.files, crlFile: this.path("list.crl") };

  publish(options: ListOptions): void {
    const list = makeList(this.authority, options);
    expect(list.length).toBeGreaterThan(REVOCATION_BYTES_AT_ONCE);
    this.write("list.crl", list);
  }

  /** Opens the credentials with a revocation list that is small enough to be parsed on the main thread. */
  async openWithSmall(options: ListOptions = {}): ReturnType<CredentialWorld["open"]> {
    this.write("list.crl", makeList(this.authority, { ...options, number: 1 }));
    return await this.open("peers", { files: this.withList });
  }
}

const cpuMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

describe("A large revocation list whose entries have reason codes (S35)", () => {
  it("is parsed off the event loop", async () => {
    const world = new ListedWorld();
    const credentials = await world.openWithSmall();
    world.publish({ entries: manyEntries(COUNT, REASON), number: 2 });
    const [own, all] = [process.threadCpuUsage(), process.cpuUsage()];
    expect(await credentials.reload("file")).toMatchObject({ result: "changed" });
    const share = cpuMs(process.threadCpuUsage(own)) / cpuMs(process.cpuUsage(all));
    // If the event loop parsed the list, its share of the CPU time would be close to 1.
    expect(share).toBeLessThan(0.6);
  });

  it("leaves the previous list in force while it is being parsed, so that revoked certificates are still rejected", async () => {
    const world = new ListedWorld();
    const revoked = makeNode("revoked", world.authority, { serial: LAST });
    const next = makeNode("next", world.authority, { serial: LAST + 1n });
    const good = makeNode("good", world.authority);
    const credentials = await world.openWithSmall({ revoked: [LAST] });
    const reasonFor = ({ der }: typeof revoked): string | undefined =>
      credentials.current().verify([new X509Certificate(der)], "both", Date.now())?.reason;
    expect([revoked, next, good].map(reasonFor)).toEqual(["revoked", undefined, undefined]);

    // The replacement list is in DER, and shares its file with a small list of another CA.
    const entries = manyEntries(COUNT + 1, REASON);
    const lists = [
      makeListDer(world.authority, { entries, number: 2 }),
      makeListDer(makeAuthority("Other")),
    ];
    world.write("list.crl", Buffer.concat(lists));
    const { generation } = credentials.current();
    const reload = credentials.reload("file");
    let checks = 0;
    for (; credentials.current().generation === generation; checks++) {
      expect(reasonFor(revoked)).toBe("revoked");
      await setImmediate();
    }
    expect(await reload).toMatchObject({ result: "changed" });
    expect(checks).toBeGreaterThan(10);
    expect([revoked, next, good].map(reasonFor)).toEqual(["revoked", "revoked", undefined]);
  });

  it("is refused if a single entry is unsupported, and the error gives the reason", async () => {
    const world = new ListedWorld();
    const unknown = extension("1.2.3.4", sequence(), true);
    const entries = [manyEntries(COUNT, REASON), manyEntries(1, unknown)];
    world.publish({ entries: Buffer.concat(entries) });
    await expect(world.open("peers", { files: world.withList })).rejects.toMatchObject({
      code: "badRevocationList",
      message: expect.stringContaining("an entry has the critical extension 1.2.3.4") as string,
    });
  });
});
