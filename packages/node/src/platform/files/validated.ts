/** The read-only type of what a schema accepts, so that a file or message is described only once. */
export type Validated<Schema> = Schema extends { parse(data: unknown): infer T }
  ? Frozen<T>
  : never;

type Frozen<T> = T extends string | Uint8Array ? T : { readonly [Key in keyof T]: Frozen<T[Key]> };
