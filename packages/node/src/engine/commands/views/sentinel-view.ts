/** What INFO and ROLE report on a Sentinel port. */
export interface SentinelView {
  readonly masterName: string;
  /** The value of INFO's `master0` field. */
  masterSummary(): string;
}
