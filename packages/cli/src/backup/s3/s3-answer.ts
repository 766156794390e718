/** The few fields that we need of what S3 says in XML. */
const ENTITIES: Readonly<Record<string, string>> = {
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
  amp: "&",
};

/** What stands in the first element of that name, which holds text only; null when there is none. */
export function firstText(xml: string, name: string): string | null {
  const [text] = elementsOf(xml, name);
  return text?.replaceAll(/&(#x?[0-9a-f]+|\w+);/gi, decode) ?? null;
}

/** What stands in each element of that name, as it is written. */
export function elementsOf(xml: string, name: string): readonly string[] {
  const found = xml.matchAll(new RegExp(`<${name}>([^]*?)</${name}>`, "g"));
  return [...found].map(([, text = ""]) => text);
}

function decode(entity: string, name: string): string {
  if (!name.startsWith("#")) return Object.hasOwn(ENTITIES, name) ? ENTITIES[name] : entity;
  const isHex = name[1]?.toLowerCase() === "x";
  return String.fromCodePoint(Number.parseInt(name.slice(isHex ? 2 : 1), isHex ? 16 : 10));
}
