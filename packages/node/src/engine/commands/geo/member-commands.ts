/** The commands that add geo members and report their positions. */
import { ValueType } from "@ferrite/storage";
import { formatFixed } from "../../resp/double.ts";
import { keyAt, read, write } from "../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand } from "../command.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { putMembers, readOptions } from "../sorted-set/add-members.ts";
import { cellAt, FINEST_STEP, numberOf, positionOf, scoreAt, type Position } from "./cells.ts";
import { DISTANCE_DIGITS, distanceMeters } from "./distance.ts";
import { readPosition, metersIn, UNKNOWN_UNIT, replyPosition } from "./positions.ts";

/** Writes an array header, then calls `reply` with the position of each named member, or null for a missing one. */
function forEachPosition(context: KeyContext, reply: (position: Position | null) => void): void {
  const { argv, keyspace } = context;
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  context.reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    const score =
      ref === 0
        ? NaN
        : keyspace.sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
    reply(Number.isNaN(score) ? null : positionOf(score));
  }
}

const GEO = { group: "geo", since: "3.2.0" } as const;

export const geoadd: WriteCommand = write("geoadd", GEO, {
  summary: "Adds or updates members of a geospatial index",
  complexity: "O(log(N)) for each member in an index of N",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    "key [condition: NX | XX]@6.2.0 [CH(change)]@6.2.0 <data: longitude:double " +
    "latitude:double member>...",
  history: [["6.2.0", "Added the `NX`, `XX` and `CH` options."]],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, reply } = context;
    const options = readOptions(argv, ["NX", "XX", "CH"]);
    const count = (argv.count - options.end) / 3;
    if (!Number.isInteger(count) || count === 0 || (options.onlyNew && options.onlyThere))
      return reply.error(SYNTAX_ERROR);
    const scores: number[] = [];
    for (let index = options.end; index < argv.count; index += 3) {
      const position = readPosition(argv, index);
      if (typeof position === "string") return reply.error(position);
      scores.push(scoreAt(position));
    }
    putMembers(context, options, { scores, first: options.end + 2, step: 3 });
  },
});

export const geopos: ReadCommand = read("geopos", GEO, {
  summary: "Returns the longitude and latitude of members",
  complexity: "O(N) where N is the number of members given",
  syntax: "key [member...]",
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    const { reply } = context;
    forEachPosition(context, (position) => {
      if (position === null) reply.nullArray();
      else replyPosition(context, position);
    });
  },
});

export const geodist: ReadCommand = read("geodist", GEO, {
  summary: "Returns the distance between two members",
  complexity: "O(log(N))",
  syntax: "key member1 member2 [unit: M | KM | FT | MI]",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const { sortedSets } = keyspace;
    const unitMeters = argv.count === 4 ? 1 : metersIn(argv, 4);
    if (argv.count > 5 || Number.isNaN(unitMeters))
      return reply.error(argv.count > 5 ? SYNTAX_ERROR : UNKNOWN_UNIT);
    const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    const [from = NaN, to = NaN] = [2, 3].map((index) =>
      ref === 0 ? NaN : sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]),
    );
    if (Number.isNaN(from) || Number.isNaN(to)) return reply.nullBulk();
    const meters = distanceMeters(positionOf(from), positionOf(to));
    reply.bulkText(formatFixed(meters / unitMeters, DISTANCE_DIGITS));
  },
});

export const geohash: ReadCommand = read("geohash", GEO, {
  summary: "Returns the geohash strings of members",
  complexity: "O(log(N)) for each member",
  syntax: "key [member...]",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { reply } = context;
    forEachPosition(context, (position) => {
      if (position === null) reply.nullBulk();
      else reply.bulkText(geohashOf(position));
    });
  },
});

const ALPHABET = "0123456789bcdefghjkmnpqrstuvwxyz";
const CHARACTERS = 10;
const BITS_EACH = 5;
/** Standard geohashes cover latitudes up to the poles, unlike the stored scores. */
const POLE = 90;

/** Encodes 50 of the 52 bits. As in Redis, the eleventh character is always 0. */
function geohashOf(position: Position): string {
  const number = numberOf(cellAt(position, FINEST_STEP, POLE));
  let text = "";
  for (let place = 1; place <= CHARACTERS; place++) {
    const shifted = Math.floor(number / 2 ** (2 * FINEST_STEP - place * BITS_EACH));
    text += ALPHABET[shifted % ALPHABET.length];
  }
  return `${text}0`;
}
