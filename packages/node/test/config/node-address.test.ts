import { describe, expect, it } from "vitest";
import { parseConfig } from "../../src/config/parse-config.ts";

const TLS = "tls-cert-file c.pem\ntls-key-file k.pem\n";

function configOf(content: string, exists = (_path: string) => false) {
  const file = { path: "ferrite.conf", absolutePath: "/etc/ferrite/ferrite.conf", content };
  const host = { hostname: "box", workingDirectory: "/srv", isTerminal: false, exists };
  return parseConfig({ file }, host).config;
}

describe("node-address", () => {
  it("exposes the peer and TLS ports to the network, and leaves the unencrypted ports on loopback", () => {
    expect(configOf(`node-address 10.0.0.1\n${TLS}`)).toMatchObject({
      peerAnnounce: "10.0.0.1:16379",
      clientAnnounce: "10.0.0.1:6380",
      tlsBind: ["10.0.0.1", "127.0.0.1", "::1"],
      bind: ["127.0.0.1", "::1"],
      httpBind: "127.0.0.1",
    });
  });

  it("is announced to clients with the plaintext port only if that port is bound to more than loopback", () => {
    expect(configOf("node-address db1").clientAnnounce).toBe("127.0.0.1:6379");
    expect(configOf(`node-address db1\nbind 0.0.0.0\n${TLS}`)).toMatchObject({
      clientAnnounce: "db1:6379",
      tlsBind: ["0.0.0.0"],
    });
  });

  it("is overridden by the more specific bind and announce settings", () => {
    const specific = "tls-bind 10.2.0.1\nclient-announce nat:7000\npeer-announce nat:7001";
    expect(configOf(`node-address 10.0.0.1\n${TLS}${specific}`)).toMatchObject({
      peerAnnounce: "nat:7001",
      clientAnnounce: "nat:7000",
      tlsBind: ["10.2.0.1"],
    });
  });

  it.each(["0.0.0.0", "::", "*", "10.0.0.1:6379"])("refuses %s", (address) => {
    expect(() => configOf(`node-address ${address}`)).toThrow("node-address");
  });
});

it("a relative path is resolved against the configuration file's directory if the named file exists there but not in the working directory", () => {
  const config = configOf(TLS, (path) => path.startsWith("/etc/") || path === "/srv/k.pem");
  expect(config).toMatchObject({ tlsCertFile: "/etc/ferrite/c.pem", tlsKeyFile: "/srv/k.pem" });
});
