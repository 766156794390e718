/**
 * The commands that a node serves while it has no current ACL state. The node derives this set from Redis-compatible command flags,
 * and the explicit list makes any change visible. Add a command only if it reveals no data and changes nothing outside its own
 * connection, because the client may have no permissions at all.
 */
import { expect, it } from "vitest";
import { isServedWithoutCredentials } from "../../../src/security/authorization/without-credentials.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { LOADING } from "../../../src/engine/commands/error-texts.ts";

const ALWAYS = `
  auth hello quit reset select readonly readwrite ferrite.consistency echo time
  acl|cat acl|genpass acl|whoami
  client|getname client|id client|info client|no-touch client|reply client|setinfo client|setname
  client|caching client|capa client|getredir client|tracking client|trackinginfo
  command command|count command|docs command|getkeys command|getkeysandflags command|info command|list
  multi exec discard watch unwatch
  subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe
  info ferrite.gossip ferrite.member|list ferrite.shard|list ferrite.status`;

const WHEN_PARTITIONED = `
  cluster|info cluster|keyslot cluster|myid cluster|myshardid cluster|nodes cluster|shards cluster|slots
  ferrite.leader ferrite.state`;

function servedUnder(refusal: string): string[] {
  return createCommandTable()
    .commands.flatMap((spec) =>
      spec.kind === "container" ? [...spec.subcommands, spec.bare ?? spec] : [spec],
    )
    .filter((spec) => isServedWithoutCredentials(spec, refusal) && !spec.name.endsWith("|help"))
    .map(({ name }) => name)
    .toSorted();
}

it.each([
  { node: "is starting", refusal: LOADING, names: ALWAYS },
  { node: "is partitioned", refusal: "CLUSTERDOWN no contact", names: ALWAYS + WHEN_PARTITIONED },
])(
  "a node that $node serves only the listed commands and HELP subcommands",
  ({ refusal, names }) => {
    expect(servedUnder(refusal)).toEqual(names.trim().split(/\s+/).toSorted());
  },
);
