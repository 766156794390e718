/** Describes a file system error with its path. Returns null if it has no path or is of another kind. */
export function pathProblem(error: unknown): string | null {
  const { code, path } = error as NodeJS.ErrnoException;
  if (path === undefined) return null;
  switch (code) {
    case "EACCES":
    case "EPERM":
      return `this user has no permission to access ${path}`;
    case "EROFS":
      return `${path} is on a read-only file system`;
    case "ENOSPC":
    case "EDQUOT":
      return `there is no space left on the disk of ${path}`;
    case "ENOTDIR":
    case "EEXIST":
      return `${path} cannot be used: part of the path is a file, not a folder`;
    default:
      return null;
  }
}
