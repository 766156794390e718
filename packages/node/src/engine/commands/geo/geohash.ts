import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { cellAt, FINEST_STEP, numberOf, type Position } from "./cells.ts";
import { forEachPosition } from "./member-positions.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GEOHASH key member [member ...] */
export const geohash: ReadCommand = {
  kind: "read",
  name: "geohash",
  summary: "Returns the geohash strings of members",
  complexity: "O(log(N)) for each member",
  since: "3.2.0",
  group: "geo",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  cost: costPerArgument(SEEK_NS),
  run: runGeohash,
};

const ALPHABET = "0123456789bcdefghjkmnpqrstuvwxyz";
const CHARACTERS = 10;
const BITS_EACH = 5;
/** Everybody else's geohashes reach up to the poles. */
const POLE = 90;

function runGeohash(context: KeyContext): void {
  const { reply } = context;
  forEachPosition(context, (position) => {
    if (position === null) reply.nullBulk();
    else reply.bulkText(geohashOf(position));
  });
}

/** 50 of the 52 bits; an eleventh character has always been 0. */
function geohashOf(position: Position): string {
  const number = numberOf(cellAt(position, FINEST_STEP, POLE));
  let text = "";
  for (let place = 1; place <= CHARACTERS; place++) {
    const shifted = Math.floor(number / 2 ** (2 * FINEST_STEP - place * BITS_EACH));
    text += ALPHABET[shifted % ALPHABET.length];
  }
  return `${text}0`;
}
