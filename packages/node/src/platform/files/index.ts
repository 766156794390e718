/** Entry point for reading, watching and replacing user-written files and secrets. */
export { decodeText } from "./decode-text.ts";
export {
  TextFileError,
  systemProblem,
  type TextFileErrorCode,
  type TextFileProblem,
} from "./errors.ts";
export { isLink, isFolder, isThere } from "./is-there.ts";
export { makeDirectory, syncDirectory } from "./replace-file.ts";
export {
  readDirectory,
  readFileBytes,
  readFileBytesSync,
  readTextFile,
  readTextFileSync,
  type FileBytes,
  type ReadOptions,
} from "./read-file.ts";
export { FileNotWrittenError, replaceFile, type FileRights } from "./replace-file.ts";
export { watchPaths } from "./watch-points.ts";
export { readNewSecret, readSecret, secretOf, type Secret } from "./secret.ts";
