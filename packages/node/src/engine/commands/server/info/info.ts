import { NameSet } from "../../registry/name-map.ts";
import { arg, edge, multiple, optional } from "../../builders.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { presentedRole } from "../../presentation.ts";
import { SECTIONS_IN_SCRIPTS } from "./info-in-scripts.ts";
import type { InfoLine } from "./info-line.ts";
import { infoSections, type InfoSection } from "./info-sections.ts";
import { sentinelSections } from "./info-sentinel.ts";

/** INFO [section [section ...]] */
export const info: EdgeCommand = edge("info", "server", {
  summary: "Returns server information and statistics",
  differs:
    "adds fields for Raft, certificates and users; fields for forks, replication buffers and " +
    "defragmentation are 0. Scripts see only the fields that are identical on all nodes",
  complexity: "O(1)",
  since: "1.0.0",
  arity: -1,
  flags: ["loading", "stale"],
  categories: ["dangerous"],
  arguments: [optional(multiple(arg("section", "string")))],
  history: [["7.0.0", "Accepts multiple sections."]],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run: (context) => {
    const { sentinel } = context.client;
    const sections =
      sentinel === null ? infoSections(presentedRole(context)) : sentinelSections(sentinel);
    answer(context, sections, context.server);
  },
  runInScript: (context) => answer(context, SECTIONS_IN_SCRIPTS, context),
});

function answer<Source>(
  { argv, reply }: Pick<EdgeContext, "argv" | "reply">,
  sections: readonly InfoSection<Source>[],
  source: Source,
): void {
  const parts = sections
    .filter(chosenSections(argv))
    .map((section) =>
      printedSections.getOrInsertComputed(section.name, newPrinted).of(section, source),
    );
  // The first section has no empty line before it.
  reply.verbatim("txt", Buffer.concat(parts).subarray(2));
}

/** The last text of a section. Few lines change between two calls, and comparing a line costs less than printing it. */
class PrintedSection {
  #lines: readonly InfoLine[] | null = null;
  /** The heading, and then the text of each line. */
  readonly #texts: string[] = [];
  #bytes: Buffer = Buffer.alloc(0);

  of<Source>(section: InfoSection<Source>, source: Source): Buffer {
    const lines = section.lines(source);
    const texts = this.#texts;
    let isSame = lines.length === this.#lines?.length;
    texts[0] ??= `\r\n# ${section.title}`;
    for (let at = 0; at < lines.length; at++) {
      const line = lines[at];
      const before = this.#lines?.[at];
      if (before !== undefined && before[0] === line[0] && before[1] === line[1]) continue;
      texts[at + 1] = line.join(":");
      isSame = false;
    }
    this.#lines = lines;
    if (isSame) return this.#bytes;
    texts[lines.length + 1] = "";
    texts.length = lines.length + 2;
    this.#bytes = Buffer.from(texts.join("\r\n"), section.encoding);
    return this.#bytes;
  }
}

const printedSections = new Map<string, PrintedSection>();
const newPrinted = (): PrintedSection => new PrintedSection();

/** Sections are printed in their own order, each once, whatever the order they were asked for in. */
function chosenSections(
  argv: EdgeContext["argv"],
): (section: Pick<InfoSection, "name" | "isDefault">) => boolean {
  if (argv.count === 1) return (section) => section.isDefault;
  const names = new NameSet();
  for (let index = 1; index < argv.count; index++) names.add(argv.latin1(index).toLowerCase());
  if (names.has("all") || names.has("everything")) return () => true;
  return (section) => names.has(section.name) || (names.has("default") && section.isDefault);
}
