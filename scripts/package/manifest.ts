import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
}

/**
 * Checks that the package depends on exactly what it imports, in the versions that our packages are tested with.
 * @returns one message per problem
 */
export function checkDependencies(
  root: string,
  manifest: Manifest,
  imported: readonly string[],
): readonly string[] {
  const { dependencies: own = {} } = manifest;
  const listed = Object.keys(own);
  const missing = imported.filter((name) => !listed.includes(name));
  const idle = listed.filter((name) => !imported.includes(name));
  // The libraries of the console's page are bundled, so only the build needs them.
  const pinned = { ...manifest.devDependencies, ...own };
  const others = readdirSync(join(root, "packages")).flatMap((folder) => {
    const { name, dependencies = {} } = readManifest(join(root, "packages", folder));
    return Object.entries(dependencies)
      .filter(([dependency, version]) => dependency in pinned && pinned[dependency] !== version)
      .map(([dependency, version]) => `${dependency} is ${version} in ${name}`);
  });
  return [
    ...missing.map((name) => `${name} is imported and not among the dependencies`),
    ...idle.map((name) => `${name} is among the dependencies and imported by nothing`),
    ...others,
  ];
}
