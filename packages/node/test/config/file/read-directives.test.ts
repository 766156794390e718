import { describe, expect, it } from "vitest";
import { certificateUserMap } from "../../../src/config/kinds/tls-kinds.ts";
import { Settings } from "../../../src/config/settings.ts";
import { configOf, file, refusalOf, warningsOf } from "../support/given.ts";

const TLS = "tls-cert-file /c\ntls-key-file /k\ntls-ca-cert-file /a\n";

describe("a comment after a value", () => {
  it.each([
    ["timeout 5 # seconds", { idleTimeoutSeconds: 5 }],
    ["timeout 5 #seconds", { idleTimeoutSeconds: 5 }],
    ["bind 127.0.0.1 ::1 # this machine", { bind: ["127.0.0.1", "::1"] }],
    [`${TLS}tls-auth-clients-user CN            # or SAN-URI`, { tlsAuthClientsUser: "CN" }],
    ['requirepass "a #b" # the shop', { requirepass: "a #b" }],
    ["requirepass #a", { requirepass: "#a" }],
    ["requirepass a#b", { requirepass: "a#b" }],
    ['cluster-token "#a"', { clusterToken: "#a" }],
  ])("is distinguished from a # that belongs to the value: %j", (content, config) => {
    expect(configOf({ file: file(content) })).toMatchObject(config);
  });

  it("is refused if it could be part of a secret", () => {
    const refusal = refusalOf({ file: file("requirepass hush # mine") });
    expect(refusal).toContain("requirepass: the # could be part of the secret");
    expect(refusal).not.toContain("hush");
  });

  it("is mentioned in the error if the value before it is invalid", () => {
    expect(refusalOf({ file: file("timeout # 5 s\nport x # 5") })).toBe(
      "ferrite.conf:1: timeout: takes one value, got 3\n" +
        'ferrite.conf:2: port: argument couldn\'t be parsed into an integer (got "x") (what ' +
        "follows # is treated as a comment)",
    );
  });
});

describe("a directive that is repeated on several lines", () => {
  it("accumulates where Redis accumulates it, so each client class keeps its own output buffer limit", () => {
    const content =
      "client-output-buffer-limit normal 11mb 5mb 9\nclient-output-buffer-limit replica 222mb 64mb 60\n" +
      "client-output-buffer-limit pubsub 33mb 8mb 60\nclient-output-buffer-limit normal 12mb 6mb 10\n";
    const config = configOf({ file: file(content) });
    expect(config).toMatchObject({
      clientOutputBufferBytesMax: 12 * 1024 ** 2,
      clientOutputBufferSoftBytes: 6 * 1024 ** 2,
      clientOutputBufferSoftSeconds: 10,
    });
    expect(new Settings(config).get("client-output-buffer-limit")).toBe(
      "normal 12582912 6291456 10 slave 232783872 67108864 60 pubsub 34603008 8388608 60",
    );
  });

  it("takes its value from the last line if it does not accumulate, and causes a warning if that replaces a list", () => {
    expect(warningsOf({ file: file("bind 127.0.0.1\nport 1\nport 2\nbind ::1") })).toBe(
      "ferrite.conf:4: bind replaces the value from ferrite.conf:1 instead of adding to it",
    );
  });
});

describe("a line mangled by a word processor or a web page", () => {
  it.each([
    ["requirepass=hush", 'directive "requirepass" is followed by "=", not by a space'],
    ["requirepass: hush", 'directive "requirepass" is followed by ":", not by a space'],
    ["requirepass\u00a0hush", "followed by the character U+00A0, not by a space"],
    ["requirepass \u201chush\u201d", "the line uses typographic quotation marks"],
    ["requirepass \u2018hush\u2019", "the line uses typographic quotation marks"],
    ["requirepass hush\u200b", "contains an invisible character (U+200B)"],
    ["requirepass hush\u00a0", "contains an invisible character (U+00A0)"],
  ])("is refused without revealing its value: %j", (content, words) => {
    const refusal = refusalOf({ file: file(content) });
    expect(refusal).toContain(words);
    expect(refusal).not.toContain("hush");
  });

  it("is accepted unchanged if the value is in quotes", () => {
    expect(configOf({ file: file('requirepass "a\u00a0b"') }).requirepass).toBe("a\u00a0b");
  });
});

describe("a secret that looks like an unexpanded variable reference", () => {
  it.each(["${REDIS_PASSWORD}", "$(PASSWORD)", "$REDIS_PASSWORD", "{{ .Values.password }}"])(
    "is refused, because it would be easy to guess: %s",
    (text) => {
      const refusal = "requirepass: is a variable reference that was not expanded";
      expect(refusalOf({ file: file(`requirepass "${text}"`) })).toBe(`ferrite.conf:1: ${refusal}`);
      expect(refusalOf({ environment: { FERRITE_REQUIREPASS: text } })).toContain(refusal);
    },
  );

  it.each(["$ecret", "a${b}", "$1$abc", "{}"])(
    "is accepted as an ordinary password if the resemblance is only partial: %s",
    (text) => {
      expect(configOf({ file: file(`requirepass ${text}`) }).requirepass).toBe(text);
    },
  );
});

describe("an empty configuration file", () => {
  it("causes a warning, because the intended password may be missing", () => {
    expect(warningsOf({ file: file("\n\n") })).toContain(
      "ferrite.conf: the configuration file is empty",
    );
  });
});

describe("byte escapes in a password", () => {
  it("are read as in Redis: two escapes form one UTF-8 character", () => {
    const content = String.raw`requirepass "\xc3\xa4-pass"`;
    expect(configOf({ file: file(content) }).requirepass).toBe("ä-pass");
    expect(refusalOf({ file: file(String.raw`requirepass "\xe4"`) })).toContain("not valid UTF-8");
  });
});

describe("names with spaces in tls-auth-clients-user-map", () => {
  const users = { tlsAuthClientsUserMap: [{ name: "Ada King", isPrefix: false, user: "ada" }] };

  it.each([
    `${TLS}tls-auth-clients-user-map "Ada King=ada"`,
    `${TLS}tls-auth-clients-user-map 'Ada King=ada' # the first`,
  ])("are parsed from %j", (content) => {
    expect(configOf({ file: file(content) })).toMatchObject(users);
  });

  it("are parsed and printed the same way for CONFIG SET and environment variables", () => {
    const text = '"Ada King=ada" "O=x y *=ops" a=b';
    const parsed = certificateUserMap.parse(text);
    expect(parsed.ok && certificateUserMap.print(parsed.value)).toBe(text);
    const environment = { FERRITE_TLS_AUTH_CLIENTS_USER_MAP: text };
    expect(configOf({ environment }).tlsAuthClientsUserMap).toHaveLength(3);
  });

  it("may be quoted inside a quoted list", () => {
    const content = String.raw`tls-auth-clients-user-map "\"Ada King=ada\" a=b"`;
    expect(configOf({ file: file(content) }).tlsAuthClientsUserMap).toHaveLength(2);
  });

  it("do not stop a list that is enclosed in a single pair of quotes from being split at its spaces", () => {
    const content = 'tls-auth-clients-user-map "a=b c*=d"';
    expect(configOf({ file: file(content) }).tlsAuthClientsUserMap).toEqual([
      { name: "a", isPrefix: false, user: "b" },
      { name: "c", isPrefix: true, user: "d" },
    ]);
  });
});

describe("an address to listen on", () => {
  it.each(["bind", "tls-bind", "peer-bind", "http-bind"])(
    "is refused in %s if it includes a port",
    (name) => {
      for (const [text, host] of [
        ["127.0.0.1:6379", "127.0.0.1"],
        ["[::1]:6379", "::1"],
        ["localhost:6379", "localhost"],
      ]) {
        expect(refusalOf({ file: file(`${name} ${text}`) })).toContain(
          `${name}: "${text}" includes a port, which is a separate setting: the address is ${host}`,
        );
      }
    },
  );

  it.each(["0", "127.1", "10.0.0", "256.0.0.1", "0x7f000001", "a b"])(
    "is refused if it is neither a standard IP address nor a host name: %s",
    (text) => {
      expect(refusalOf({ file: file(`http-bind "${text}"`) })).toContain(
        "not an address to listen on",
      );
    },
  );

  it.each(["127.0.0.1", "::1", "fe80::1%eth0", "localhost", "db-1.example.org"])(
    "may be %s",
    (text) => {
      expect(configOf({ file: file(`http-bind ${text}`) }).httpBind).toBe(text);
    },
  );
});
