/** Parses the arguments of the geo search commands, reporting errors in the same order as Redis. */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import { hasRedis88Options } from "../../replay/level-rules.ts";
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import type { KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { positionOf, type Position } from "./cells.ts";
import { readPosition, metersIn, UNKNOWN_UNIT } from "./positions.ts";
import {
  emptyRequest,
  isOption,
  refuseRequest,
  type SearchForm,
  type SearchRequest,
} from "./search-request.ts";
import { polygon } from "./search-shape.ts";

/** An error text, or null if the parsed value was stored in the request. */
type Refusal = string | null;

export class SearchArguments {
  readonly #argv: Argv;
  readonly #keyspace: KeyspaceApi;
  readonly #ref: EntryRef;
  readonly #form: SearchForm;
  readonly #hasPolygons: boolean;
  readonly #request: SearchRequest = emptyRequest();

  /** `ref` is the sorted set to search, or 0 if the key is missing. */
  constructor(
    { argv, keyspace, featureLevel }: Pick<KeyContext, "argv" | "keyspace" | "featureLevel">,
    ref: EntryRef,
    form: SearchForm,
  ) {
    this.#hasPolygons = hasRedis88Options(featureLevel) && form.kind.startsWith("search");
    this.#argv = argv;
    this.#keyspace = keyspace;
    this.#ref = ref;
    this.#form = form;
  }

  /** Returns the request, or an error text. */
  read(): SearchRequest | string {
    const { kind } = this.#form;
    const request = this.#request;
    if (kind === "searchstore") request.target = 1;
    const refusal =
      this.#readFixed() ??
      this.#readOptions(FIXED_ARGUMENTS[kind]) ??
      refuseRequest(request, kind, () => quotedArgument(this.#argv, 0));
    return refusal ?? request;
  }

  /** Parses the positional arguments of GEORADIUS and GEORADIUSBYMEMBER. */
  #readFixed(): Refusal {
    const { kind } = this.#form;
    if (kind === "radius") return this.#readCoordinates(2) ?? this.#readRadius(4);
    if (kind !== "radiusbymember" || this.#ref === 0) return null;
    return this.#readMember(2) ?? this.#readRadius(3);
  }

  #readOptions(first: number): Refusal {
    const argv = this.#argv;
    const request = this.#request;
    for (let index = first; index < argv.count; index++) {
      if (argv.isWord(index, "WITHDIST")) request.withDistance = true;
      else if (argv.isWord(index, "WITHHASH")) request.withHash = true;
      else if (argv.isWord(index, "WITHCOORD")) request.withPosition = true;
      else if (argv.isWord(index, "ANY")) request.takesAny = true;
      else if (argv.isWord(index, "ASC")) request.order = "nearest";
      else if (argv.isWord(index, "DESC")) request.order = "farthest";
      else if (this.#isPolygon(index)) {
        const refusal = this.#readPolygon(index + 1);
        if (refusal !== null) return refusal;
        index += 1 + 2 * Number(this.#integer(index + 1));
      } else {
        const more = this.#optionArity(index);
        const refusal = more === null ? SYNTAX_ERROR : this.#readLongOption(index);
        if (refusal !== null) return refusal;
        index += more ?? 0;
      }
    }
    return null;
  }

  /** Returns the number of arguments of the option at `index`, or null if the command accepts no such option there. */
  #optionArity(index: number): number | null {
    const argv = this.#argv;
    const { kind, mayStore } = this.#form;
    const { centerIs, size } = this.#request;
    if (isOption(argv, index, "COUNT", 1)) return 1;
    if (kind === "radius" || kind === "radiusbymember") {
      const stores = isOption(argv, index, "STORE", 1) || isOption(argv, index, "STOREDIST", 1);
      return mayStore && stores ? 1 : null;
    }
    if (kind === "searchstore" && argv.isWord(index, "STOREDIST")) return 0;
    if (centerIs === "polygon") return null;
    if (centerIs !== "place" && isOption(argv, index, "FROMMEMBER", 1)) return 1;
    if (centerIs !== "member" && isOption(argv, index, "FROMLONLAT", 2)) return 2;
    if ((size?.height ?? null) === null && isOption(argv, index, "BYRADIUS", 2)) return 2;
    return size?.height !== null && isOption(argv, index, "BYBOX", 3) ? 3 : null;
  }

  #readLongOption(index: number): Refusal {
    const argv = this.#argv;
    if (argv.isWord(index, "COUNT")) return this.#readCount(index + 1);
    if (argv.isWord(index, "FROMMEMBER")) return this.#readMember(index + 1);
    if (argv.isWord(index, "FROMLONLAT")) return this.#readCoordinates(index + 1);
    if (argv.isWord(index, "BYRADIUS")) return this.#readRadius(index + 1);
    if (argv.isWord(index, "BYBOX")) return this.#readBox(index + 1);
    this.#request.storesDistance = argv.isWord(index, "STOREDIST");
    if (this.#form.kind !== "searchstore") this.#request.target = index + 1;
    return null;
  }

  #readCount(index: number): Refusal {
    const count = this.#integer(index);
    if (count === null) return NOT_AN_INTEGER;
    this.#request.count = Number(count);
    return count > 0 ? null : "ERR COUNT must be > 0";
  }

  #readMember(index: number): Refusal {
    const { buffer, starts, ends } = this.#argv;
    this.#request.centerIs = "member";
    if (this.#ref === 0) return null;
    const score = this.#keyspace.sortedSets.find(this.#ref, buffer, starts[index], ends[index]);
    if (Number.isNaN(score)) return "ERR could not decode requested zset member";
    this.#request.center = positionOf(score);
    return null;
  }

  #readCoordinates(index: number): Refusal {
    const place = readPosition(this.#argv, index);
    if (typeof place === "string") return place;
    this.#request.centerIs = "place";
    this.#request.center = place;
    return null;
  }

  #readRadius(index: number): Refusal {
    const radius = this.#double(index);
    if (Number.isNaN(radius)) return "ERR need numeric radius";
    if (radius < 0) return "ERR radius cannot be negative";
    return this.#setSize(radius, null, index + 1);
  }

  #readBox(index: number): Refusal {
    const width = this.#double(index);
    if (Number.isNaN(width)) return "ERR need numeric width";
    const height = this.#double(index + 1);
    if (Number.isNaN(height)) return "ERR need numeric height";
    if (height < 0 || width < 0) return "ERR height or width cannot be negative";
    return this.#setSize(width, height, index + 2);
  }

  /** BYPOLYGON, from Valkey, excludes any other centre or shape. */
  #isPolygon(index: number): boolean {
    const { centerIs, size } = this.#request;
    const isFree = centerIs === "polygon" || (centerIs === "nothing" && size === null);
    return this.#hasPolygons && isFree && isOption(this.#argv, index, "BYPOLYGON", 1);
  }

  #readPolygon(index: number): Refusal {
    const count = this.#integer(index);
    if (count === null) return "ERR invalid number of vertices";
    if (count < 3 || index + 2 * Number(count) >= this.#argv.count)
      return "ERR GEOSEARCH BYPOLYGON must have at least 3 vertices";
    const vertices: Position[] = [];
    while (vertices.length < count) {
      const vertex = readPosition(this.#argv, index + 1 + 2 * vertices.length);
      if (typeof vertex === "string") return vertex;
      vertices.push(vertex);
    }
    const shape = polygon(vertices);
    this.#request.centerIs = "polygon";
    this.#request.center = shape.center;
    this.#request.size = { width: 0, height: null, unitMeters: 1, polygon: shape };
    return null;
  }

  #setSize(width: number, height: number | null, unit: number): Refusal {
    const unitMeters = metersIn(this.#argv, unit);
    if (Number.isNaN(unitMeters)) return UNKNOWN_UNIT;
    this.#request.size = { width, height, unitMeters };
    return null;
  }

  #integer(index: number): number | bigint | null {
    const { buffer, starts, ends } = this.#argv;
    return parseInteger(buffer, starts[index], ends[index]);
  }

  #double(index: number): number {
    const { buffer, starts, ends } = this.#argv;
    return parseDouble(buffer, starts[index], ends[index]);
  }
}

/** Arguments before the options, the command's name included. */
const FIXED_ARGUMENTS = { search: 2, searchstore: 3, radius: 6, radiusbymember: 5 } as const;
