/** The function libraries, which are part of the replicated state. */
import type {
  LibrariesView,
  Library,
  LibraryLoader,
  RestorePolicy,
  ScriptFunction,
} from "../../commands/views/scripts-view.ts";
import type { Journal, Restorable } from "@ferrite/storage";
import { readLibrary } from "./first-line.ts";
import {
  libraryBytes,
  LibraryCode,
  isName,
  WRONG_NAME,
  type LibraryEngine,
} from "./library-code.ts";
import { chargeCode } from "./script-budget.ts";

/** Bytes of the code of all libraries. */
export const LIBRARY_BYTES_MAX: number = 8 * 1024 * 1024;

/** The snapshot form. It lists the registered functions, so that a version that evaluates the code differently has the same ones. */
export interface LibraryRecord {
  readonly code: Uint8Array;
  readonly owner?: string;
  readonly functions: readonly (readonly [
    name: string,
    description: string | null,
    flags: number,
  ])[];
}

const TOO_MUCH = `ERR the code of all libraries can have ${LIBRARY_BYTES_MAX} bytes: FUNCTION DELETE makes room`;

export class Libraries implements LibrariesView, Restorable {
  readonly #engine: LibraryEngine;
  readonly #journal: Journal;
  #stored = new Stored();

  constructor(engine: LibraryEngine, journal: Journal) {
    this.#engine = engine;
    this.#journal = journal;
  }

  capture(): () => void {
    const before = new Stored();
    for (const library of this.all) before.put(library);
    return () => void (this.#stored = before);
  }

  get all(): readonly Library[] {
    return [...this.#stored.libraries.values()];
  }

  get isEmpty(): boolean {
    return this.#stored.libraries.size === 0;
  }

  get memoryBytes(): number {
    return this.#stored.memoryBytes;
  }

  functionNamed(name: string): ScriptFunction | undefined {
    return this.#stored.functionNamed(name);
  }

  load(code: string, mayReplace: boolean, loader: LibraryLoader): Library | string {
    this.#journal.preserve(this);
    return this.#loadInto(this.#stored, code, mayReplace, loader);
  }

  restore(codes: readonly string[], policy: RestorePolicy, loader: LibraryLoader): string | null {
    this.#journal.preserve(this);
    const restored = new Stored();
    for (const code of codes) {
      const library = this.#loadInto(restored, code, false, loader);
      if (typeof library === "string") return library;
    }
    if (policy === "flush") {
      const dropped = this.all.filter(({ name }) => !restored.libraries.has(name));
      const refusal = dropped
        .map((library) => loader.refusal(library))
        .find((text) => text !== null);
      if (refusal !== undefined) return refusal;
      this.#stored = restored;
      return null;
    }
    const joined = new Stored();
    for (const library of this.#stored.libraries.values()) {
      if (!restored.libraries.has(library.name)) joined.put(library);
      else if (policy === "append") return `ERR Library ${library.name} already exists`;
    }
    for (const library of restored.libraries.values()) {
      const error = joined.refusal(library);
      if (error !== null) return error;
      joined.put(library);
    }
    this.#stored = joined;
    return null;
  }

  delete(name: string): boolean {
    this.#journal.preserve(this);
    const library = this.#stored.libraries.get(name);
    if (library !== undefined) this.#stored.remove(library);
    return library !== undefined;
  }

  clear(): void {
    this.#journal.preserve(this);
    this.#stored = new Stored();
  }

  record(): readonly LibraryRecord[] {
    return this.all.map(({ code, owner, functions }) => ({
      code: Buffer.from(code, "latin1"),
      ...(owner === undefined ? {} : { owner }),
      functions: functions.map(({ name, description, flags }) => [name, description, flags]),
    }));
  }

  /** @throws RangeError if a record is malformed */
  restoreRecord(records: readonly LibraryRecord[]): void {
    const restored = new Stored();
    for (const { code: bytes, owner, functions } of records) {
      if (!(bytes instanceof Uint8Array) || !Array.isArray(functions)) {
        throw new RangeError("a library is none");
      }
      const code = Buffer.from(bytes).toString("latin1");
      const facts = readLibrary(code);
      if (typeof facts === "string") throw new RangeError(facts);
      const all = functions.map(([name, description, flags]) => ({ name, description, flags }));
      const loaded = new LibraryCode(facts.code, this.#engine);
      restored.put({ name: facts.name, code, owner, functions: loaded.functions(all) });
    }
    this.#stored = restored;
  }

  /** The input to the state hash. */
  hashes(): readonly string[] {
    return this.all.map(({ code, owner = "" }) =>
      this.#engine.sha1(Buffer.from(code + owner, "latin1")).toString("hex"),
    );
  }

  #loadInto(
    stored: Stored,
    text: string,
    mayReplace: boolean,
    loader: LibraryLoader,
  ): Library | string {
    const { budget } = loader;
    const facts = readLibrary(text);
    if (typeof facts === "string") return `ERR ${facts}`;
    const { name, engine, code } = facts;
    if (!isName(name)) return `ERR ${WRONG_NAME}`;
    if (engine.toLowerCase() !== "lua") return `ERR Engine '${engine}' not found`;
    const former = stored.libraries.get(name);
    if (former !== undefined && !mayReplace) return `ERR Library '${name}' already exists`;
    // FUNCTION RESTORE loads into a store of its own. Applications load their library at every start, which changes nothing.
    const current = this.#stored.libraries.get(name);
    const refusal = current === undefined || current.code === text ? null : loader.refusal(current);
    if (refusal !== null) return refusal;
    if (budget !== undefined && text.length > LIBRARY_BYTES_MAX) return TOO_MUCH;
    chargeCode(budget, text, libraryBytes(text));
    const loaded = new LibraryCode(code, this.#engine);
    const registered = loaded.register(budget);
    if (typeof registered === "string") return registered;
    if (registered.length === 0) return "ERR No functions registered";
    const owner = current?.owner ?? loader.owner;
    const library = { name, code: text, owner, functions: loaded.functions(registered) };
    const error = stored.refusal(library, former);
    if (error !== null) return error;
    if (former !== undefined) stored.remove(former);
    stored.put(library);
    return library;
  }
}

class Stored {
  readonly libraries = new Map<string, Library>();
  /** By their names in lower case. */
  readonly #functions = new Map<string, ScriptFunction>();
  #bytes = 0;
  memoryBytes = 0;

  functionNamed(name: string): ScriptFunction | undefined {
    return this.#functions.get(name) ?? this.#functions.get(name.toLowerCase());
  }

  /** The error that prevents adding this library in place of `former`, or null. */
  refusal({ code, functions }: Library, former?: Library): string | null {
    const replaced = new Set(former?.functions);
    for (const { name } of functions) {
      const other = this.functionNamed(name);
      const isKept = other !== undefined && !replaced.has(other);
      if (isKept) return `ERR Function ${name} already exists`;
    }
    const bytes = this.#bytes + code.length - (former?.code.length ?? 0);
    return bytes > LIBRARY_BYTES_MAX ? TOO_MUCH : null;
  }

  put(library: Library): void {
    this.libraries.set(library.name, library);
    this.#bytes += library.code.length;
    this.memoryBytes += libraryBytes(library.code);
    for (const each of library.functions) {
      const name = each.name.toLowerCase();
      if (!this.#functions.has(name)) this.#functions.set(name, each);
    }
  }

  remove(library: Library): void {
    this.libraries.delete(library.name);
    this.#bytes -= library.code.length;
    this.memoryBytes -= libraryBytes(library.code);
    for (const { name } of library.functions) this.#functions.delete(name.toLowerCase());
  }
}
