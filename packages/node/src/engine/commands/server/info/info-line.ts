/** A line of INFO, as a section gives it. */
export type InfoLine = readonly [name: string, value: string | number | bigint];
