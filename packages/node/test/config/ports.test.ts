import { describe, expect, it } from "vitest";
import { Settings } from "../../src/config/settings.ts";
import { peerTlsFiles } from "../../src/config/tls-files.ts";
import { configOf, flags, refusalOf } from "./support/given.ts";

const TLS = { "tls-cert-file": "/c", "tls-key-file": "/k" };
const PEER_TLS = {
  "peer-tls-cert-file": "/c",
  "peer-tls-key-file": "/k",
  "peer-tls-ca-cert-file": "/a",
};

describe("a port", () => {
  it.each<[string, Record<string, string>, Record<string, number | null>]>([
    ["is disabled by the value 0", { port: "0", ...TLS }, { port: null, tlsPort: 6380 }],
    ["is disabled by the value `no`", { port: "no", unixsocket: "/s" }, { port: null }],
    ["is ephemeral if it is set to auto", { port: "auto", ...TLS }, { port: 0 }],
    [
      "for TLS is disabled by the value 0",
      { "tls-port": "0", ...TLS },
      { port: 6379, tlsPort: null },
    ],
    ["for HTTP is disabled by the value `no`", { "http-port": "no" }, { httpPort: null }],
    ["for HTTP is ephemeral if it is set to 0", { "http-port": "0" }, { httpPort: 0 }],
    ["for HTTP is ephemeral if it is set to auto", { "http-port": "AUTO" }, { httpPort: 0 }],
    [
      "is ephemeral if it is set to 0 and clients have no other way to connect",
      { port: "0" },
      { port: 0, peerPort: 0 },
    ],
    [
      "for peers is derived from the TLS port if there is no plaintext port",
      { port: "0", ...TLS },
      { peerPort: 16380 },
    ],
  ])("%s", (_name, given, ports) => {
    expect(configOf({ flags: flags(given) })).toMatchObject(ports);
  });

  it("for peers is ephemeral if it is set to 0", () => {
    expect(configOf({ flags: flags({ "peer-port": "0", ...PEER_TLS }) }).peerPort).toBe(0);
  });

  it("for peers is disabled by the value `no`, which is refused on a node that has peers", () => {
    const alone = configOf({ flags: flags({ "peer-port": "no", ...PEER_TLS }) });
    expect(alone.peerPort).toBeNull();
    expect(peerTlsFiles(alone)).toBeNull();
    const given = { "peer-port": "no", peers: "b=h:1", ...PEER_TLS };
    expect(refusalOf({ flags: flags(given) })).toBe(
      "--peer-port: peer-port: is no, but the other nodes need a port to reach this node",
    );
  });

  it("that is disabled does not conflict with any other port", () => {
    const none = { port: "0", "http-port": "no", "peer-port": "no", unixsocket: "/s" };
    expect(configOf({ flags: flags(none) }).port).toBeNull();
  });

  it.each([
    [
      { port: "0", "http-port": "no", ...TLS },
      { port: "0", "tls-port": "6380", "http-port": "no" },
    ],
    [{ port: "auto" }, { port: "auto", "tls-port": "no", "http-port": "8080" }],
  ])("configured as %j is shown by CONFIG GET as %j", (given, shown) => {
    const settings = new Settings(configOf({ flags: flags(given) }));
    expect(Object.fromEntries(settings.match(Object.keys(shown)))).toEqual(shown);
  });

  it("for TLS is announced to clients if the plaintext port is disabled", () => {
    const given = { port: "0", "tls-bind": "10.0.0.1", ...TLS };
    expect(configOf({ flags: flags(given) }).clientAnnounce).toBe("10.0.0.1:6380");
  });
});
