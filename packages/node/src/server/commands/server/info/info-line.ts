export type InfoLine = readonly [name: string, value: string | number | bigint];
