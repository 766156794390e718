/**
 * Tests which S3 bucket names are accepted, and whether requests put the bucket in the host name (virtual-hosted style) or in the
 * path.
 */
import { writeFileSync } from "node:fs";
import { globalAgent } from "node:http";
import type { LookupFunction } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { s3Location } from "../../src/backup/s3/s3-store.ts";
import { readS3Settings } from "../../src/backup/s3/s3-client.ts";
import { KEYS, piecesOf, setVariables, startS3, type S3Fixture } from "./s3-fixture.ts";
import { BUCKET, DOMAIN } from "./mock-s3.ts";

const VIRTUAL = { AWS_S3_ADDRESSING_STYLE: "virtual" };
const toLoopback: LookupFunction = (_name, { all }, done) =>
  done(null, all === true ? [{ address: "127.0.0.1", family: 4 }] : "127.0.0.1", 4);

/** Starts the S3 mock with a host name as its endpoint. A stubbed DNS lookup resolves every host name to the loopback address. */
async function startNamedS3(variables: Readonly<Record<string, string>> = {}): Promise<S3Fixture> {
  const fixture = await startS3({ ...KEYS, ...variables });
  const { options } = globalAgent as unknown as { options: { lookup?: LookupFunction } };
  options.lookup = toLoopback;
  onTestFinished(() => void delete options.lookup);
  setVariables({ AWS_ENDPOINT_URL: fixture.s3.endpoint.replace("127.0.0.1", DOMAIN) });
  return fixture;
}

/** Writes, lists, reads and deletes an object, and returns the host name of the requests. */
async function hostFor({ s3, world }: S3Fixture, bucket: string = BUCKET): Promise<string> {
  s3.bucket = bucket;
  const { store } = await s3Location(world, `s3://${bucket}/shop/`);
  await store.write("file", piecesOf(Buffer.from("contents")));
  expect([...s3.objects.keys()]).toEqual(["shop/file"]);
  expect(await store.list()).toEqual([{ name: "file", sizeBytes: 8 }]);
  expect(String(await buffer(store.read("file")))).toBe("contents");
  await store.remove("file");
  expect(s3.objects.size).toBe(0);
  return s3.lastHeaders.host!.split(":")[0];
}

// The expected hosts match the behavior of botocore 1.45, the library behind the AWS CLI.
it.each([
  ["", DOMAIN],
  ["s3 =\n  addressing_style = auto", DOMAIN],
  ["s3 =\n  addressing_style = path", DOMAIN],
  ["s3 =\n  max_concurrent_requests = 2\n  addressing_style = virtual", `${BUCKET}.${DOMAIN}`],
  ["s3 =\n\taddressing_style=virtual\r\nregion = auto", `${BUCKET}.${DOMAIN}`],
  ["sts =\n  addressing_style = virtual", DOMAIN],
  ["[profile other]\ns3 =\n  addressing_style = virtual", DOMAIN],
])(
  "with %j in the AWS profile, the S3 client sends requests to the host %s",
  async (lines, host) => {
    const fixture = await startNamedS3();
    writeFileSync(join(fixture.home, "config"), `[default]\n${lines}\n`);
    expect(await hostFor(fixture)).toBe(host);
  },
);

it("AWS_S3_ADDRESSING_STYLE takes precedence over the addressing style in the AWS profile", async () => {
  const fixture = await startNamedS3(VIRTUAL);
  expect(await hostFor(fixture)).toBe(`${BUCKET}.${DOMAIN}`);
  writeFileSync(join(fixture.home, "config"), "[default]\ns3 =\n  addressing_style = virtual\n");
  setVariables({ AWS_S3_ADDRESSING_STYLE: "path" });
  expect(await hostFor(fixture)).toBe(DOMAIN);
});

it("the S3 client falls back to path-style requests if the endpoint is an IP address or the bucket name is not valid in a host name", async () => {
  expect(await hostFor(await startS3({ ...KEYS, ...VIRTUAL }))).toBe("127.0.0.1");
  expect(await hostFor(await startNamedS3(VIRTUAL), "shop_backups")).toBe(DOMAIN);
});

it.each([
  ["", false],
  ["path", true],
])(
  "without a custom endpoint, the addressing style %j sets forcesPathStyle to %s",
  async (style, forcesPathStyle) => {
    await startS3({
      ...KEYS,
      AWS_ENDPOINT_URL: "",
      AWS_S3_ADDRESSING_STYLE: style,
    });
    expect(await readS3Settings()).toMatchObject({ endpoint: null, forcesPathStyle });
  },
);

it("the S3 endpoint in a profile's [services] section overrides the profile's endpoint_url, and a missing section is an error", async () => {
  const [other, fixture] = [
    await startS3(),
    await startS3({ ...KEYS, AWS_ENDPOINT_URL: "", AWS_DEFAULT_PROFILE: "shop" }),
  ];
  const profile = `[profile shop]\nendpoint_url = ${other.s3.endpoint}\nservices = own\n`;
  const config = join(fixture.home, "config");
  writeFileSync(
    config,
    `${profile}[services own]\ns3 =\n  endpoint_url = ${fixture.s3.endpoint}\n`,
  );
  expect(await hostFor(fixture)).toBe("127.0.0.1");
  writeFileSync(config, profile);
  await expect(fixture.open()).rejects.toThrow("has no section [services own]");
  expect(other.s3.lastHeaders).toEqual({});
});

it("the S3 client rejects an unknown addressing style", async () => {
  const { open } = await startS3({ ...KEYS, AWS_S3_ADDRESSING_STYLE: "dns" });
  await expect(open()).rejects.toThrow("must be auto, virtual or path");
});

it.each(["shop_backups", "Legacy.Bucket", "_a-", "b", "x".repeat(255)])(
  "the S3 client accepts the bucket name %s",
  async (bucket) => {
    expect(await hostFor(await startNamedS3(), bucket)).toBe(DOMAIN);
  },
);

it.each(["", ".", "..", "a b", "a?b", "a#b", "user@host", "x".repeat(256)])(
  "the S3 client rejects the bucket name %j",
  async (bucket) => {
    const { world } = await startS3();
    await expect(s3Location(world, `s3://${bucket}/shop/`)).rejects.toThrow(
      "not a valid S3 location",
    );
  },
);
