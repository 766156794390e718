import type { TestServer } from "./test-server.ts";

/** The fields of INFO, by name. */
export async function infoOf(
  test: TestServer,
  ...sections: string[]
): Promise<Map<string, string>> {
  const client = await test.connect();
  const text = await client.ask("INFO", ...sections);
  const fields = text.split("\r\n").filter((line) => /^\w+[\w|]*:/.test(line));
  return new Map(
    fields.map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1)]),
  );
}
