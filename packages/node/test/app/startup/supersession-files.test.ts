/**
 * Promoting a standby region writes promoted.json and superseded.json in format 1. Every later release must be able to read these
 * files.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { expect, it } from "vitest";
import { loadFormer, refuseSuperseded } from "../../../src/app/startup/identity/promotion-files.ts";
import { temporaryDirectory } from "../../security/authorization/temporary-directory.ts";

const CLUSTER_ID = "ef838089-57c2-82bf-83cd-25808ac150f5";

it("the old cluster's members are read from a promoted.json in format 1", () => {
  const directory = temporaryDirectory();
  const former = {
    promoted: { id: "plan", without: ["west3"], source: "west1", formerIds: [CLUSTER_ID] },
    members: [{ name: "east1", peerAddress: "127.0.0.1:16379" }],
  };
  writeFileSync(join(directory, "promoted.json"), JSON.stringify({ format: 1, ...former }));
  expect(loadFormer(new NodeFileSystem(), directory)).toMatchObject(former);
});

it("a node refuses to start if superseded.json says that a promoted standby has replaced its cluster, but starts if the file names another cluster", () => {
  const directory = temporaryDirectory();
  writeFileSync(
    join(directory, "superseded.json"),
    `{"format":1,"clusterId":"${CLUSTER_ID}","by":"west1"}\n`,
  );
  const start = (clusterId: string) => () =>
    refuseSuperseded(new NodeFileSystem(), directory, clusterId);
  expect(start(CLUSTER_ID)).toThrow("west1 has been promoted");
  expect(start("b5d15df8-9d2a-4c30-8d34-83105b710837")).not.toThrow();
});
