/** Without credentials, the AWS SDK would ask the metadata service of the machine that runs the tests. */
export const NO_METADATA_LOOKUP = { AWS_EC2_METADATA_DISABLED: "true" } as const;

/** The base for a child process that must not inherit the developer's variables. */
export const CHILD_ENVIRONMENT: Readonly<Record<string, string>> = {
  PATH: process.env["PATH"] ?? "",
  ...NO_METADATA_LOOKUP,
};
