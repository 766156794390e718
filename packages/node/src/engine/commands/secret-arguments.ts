/**
 * Which arguments of a request are shown to nobody: SLOWLOG and MONITOR have `(redacted)` in their place. A command that takes
 * secrets names one of these.
 */
import type { Argv } from "../resp/argv.ts";

/** Indexes of arguments. `isSecretSetting` knows the names of settings. */
export type SecretsOf = (
  argv: Argv,
  isSecretSetting: (name: string) => boolean,
) => readonly number[];

const WITH_SECRETS = ["AUTH", "HELLO", "ACL", "CONFIG", "MIGRATE"];

/** All from `first` on. */
export function secretsFrom(first: number): SecretsOf {
  return (argv) => range(first, argv.count);
}

/** Name and password behind the word AUTH. */
export const secretsBehindAuth: SecretsOf = (argv) => {
  const secrets: number[] = [];
  for (let index = 1; index < argv.count; index++) {
    if (!argv.isWord(index, "AUTH")) continue;
    secrets.push(...range(index + 1, Math.min(index + 3, argv.count)));
    index += 2;
  }
  return secrets;
};

/** Values of CONFIG SET; also those of what is no setting, which may be a secret one with an error in its name. */
export const secretSettings: SecretsOf = (argv, isSecretSetting) =>
  range(3, argv.count).filter(
    (index) => index % 2 === 1 && isSecretSetting(argv.latin1(index - 1)),
  );

/** The request that is asked about begins at `at`. */
export function secretsOfQuoted(at: number): SecretsOf {
  return (argv) => {
    const isSecret = at < argv.count && WITH_SECRETS.some((word) => argv.isWord(at, word));
    return isSecret ? range(at + 1, argv.count) : [];
  };
}

function range(from: number, to: number): number[] {
  return Array.from({ length: Math.max(0, to - from) }, (_, index) => from + index);
}
