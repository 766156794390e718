/**
 * The three functions of the metadata proposal that the dependency injection library of `@peculiar/x509` calls while it
 * loads. They are easier to audit than another dependency. An existing polyfill is left alone. Only x509.ts imports
 * this file.
 */
type MetadataKey = string | symbol;

interface MetadataReflection {
  getOwnMetadata?: (key: MetadataKey, target: object) => unknown;
  getMetadata?: (key: MetadataKey, target: object) => unknown;
  defineMetadata?: (key: MetadataKey, value: unknown, target: object) => void;
}

const metadataByTarget = new WeakMap<object, Map<MetadataKey, unknown>>();

function getOwnMetadata(key: MetadataKey, target: object): unknown {
  return metadataByTarget.get(target)?.get(key);
}

function getMetadata(key: MetadataKey, target: object): unknown {
  const values = metadataByTarget.get(target);
  if (values?.has(key) === true) return values.get(key);
  const parent = Reflect.getPrototypeOf(target);
  return parent === null ? undefined : getMetadata(key, parent);
}

function defineMetadata(key: MetadataKey, value: unknown, target: object): void {
  metadataByTarget.getOrInsert(target, new Map()).set(key, value);
}

const reflection = Reflect as MetadataReflection;
if (reflection.getMetadata === undefined) {
  Object.assign(reflection, { getOwnMetadata, getMetadata, defineMetadata });
}

/** Removes the functions if this file installed them. */
export function removeMetadataFunctions(): void {
  if (reflection.getMetadata !== getMetadata) return;
  delete reflection.getOwnMetadata;
  delete reflection.getMetadata;
  delete reflection.defineMetadata;
}
