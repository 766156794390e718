import { posix } from "node:path";

/** An import of one file by another, including type imports. Paths are relative to the root. */
export interface FileImport {
  readonly from: string;
  readonly to: string;
}

/** The files and subfolders of one folder, with the imports between them. */
type Neighbours = Map<string, Map<string, FileImport[]>>;

/** Finds import cycles among the direct children of every folder. Of several connected cycles, the shortest is reported. */
export function findCircles(imports: readonly FileImport[]): string[] {
  return [...byFolder(imports)].flatMap(([folder, neighbours]) =>
    components(neighbours).map((component) =>
      describe(folder, shortestCircle(neighbours, component), neighbours),
    ),
  );
}

function byFolder(imports: readonly FileImport[]): Map<string, Neighbours> {
  const folders = new Map<string, Neighbours>();
  for (const each of imports) {
    const from = each.from.split("/");
    const to = each.to.split("/");
    let depth = 0;
    while (from[depth] === to[depth] && depth < from.length - 1) depth++;
    const folder = from.slice(0, depth).join("/");
    const neighbours: Neighbours = folders.get(folder) ?? new Map();
    folders.set(folder, neighbours);
    const arrows = neighbours.get(from[depth]) ?? new Map<string, FileImport[]>();
    neighbours.set(from[depth], arrows);
    arrows.set(to[depth], [...(arrows.get(to[depth]) ?? []), each]);
  }
  return folders;
}

/** The strongly connected components with at least two members (Tarjan's algorithm). */
function components(neighbours: Neighbours): string[][] {
  const found: string[][] = [];
  const order = new Map<string, number>();
  const lowest = new Map<string, number>();
  const open: string[] = [];
  const visit = (name: string): number => {
    order.set(name, order.size);
    lowest.set(name, order.get(name)!);
    open.push(name);
    for (const next of neighbours.get(name)?.keys() ?? []) {
      const reached = order.has(next)
        ? open.includes(next)
          ? order.get(next)!
          : Infinity
        : visit(next);
      lowest.set(name, Math.min(lowest.get(name)!, reached));
    }
    if (lowest.get(name) === order.get(name)) {
      const component = open.splice(open.indexOf(name));
      if (component.length > 1) found.push(component);
    }
    return lowest.get(name)!;
  };
  for (const name of neighbours.keys()) if (!order.has(name)) visit(name);
  return found;
}

function shortestCircle(neighbours: Neighbours, component: readonly string[]): string[] {
  const circles = component.map((start) => {
    const ways: string[][] = [[start]];
    const seen = new Set<string>();
    for (const way of ways) {
      for (const next of neighbours.get(way.at(-1)!)?.keys() ?? []) {
        if (next === start) return way;
        if (!component.includes(next) || seen.has(next)) continue;
        seen.add(next);
        ways.push([...way, next]);
      }
    }
    return component;
  });
  return [...circles.toSorted((a, b) => a.length - b.length)[0]];
}

function describe(folder: string, circle: readonly string[], neighbours: Neighbours): string {
  const arrows = circle.map((name, at) => {
    const imports = neighbours.get(name)!.get(circle[(at + 1) % circle.length])!;
    const [{ from, to }] = imports;
    const more = imports.length === 1 ? "" : `, and ${imports.length - 1} more`;
    return `${posix.relative(folder, from)} imports ${posix.relative(folder, to)}${more}`;
  });
  return `${folder}: ${[...circle, circle[0]].join(" -> ")} is a circle: ${arrows.join("; ")}`;
}
