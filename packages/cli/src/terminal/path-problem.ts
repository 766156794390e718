/** What the system says of a folder or file that is to be used and can not be, in words. Null when it is about no path. */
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
