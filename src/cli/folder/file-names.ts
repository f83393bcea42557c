/**
 * Which file holds which document. A key may be what no path can: `a/../b`, `a//b`, `a/.git/config`, `a` beside `a/b`, `A` beside `a`. No key has a `%`, so
 * that is added to a part until it is harmless and free, and a path without its `%` is the name again.
 */

/** File systems take 255 bytes, and a file is written under a longer name first. */
const longestPart = 230;

/** Hidden files, and what editors, merges and file managers leave behind. */
export function isClutter(part: string): boolean {
  return /^[.#~]|~$|\.(?:bak|orig|rej|swp|tmp)$|^(?:Thumbs\.db|desktop\.ini|__MACOSX)$/i.test(part);
}

export function nameOfFile(file: string): string {
  return file.replace(/(?<=^|\/)%|%+(?=\/|$)/g, '');
}

export function fitsInPath(name: string): boolean {
  return name.split('/').every((part) => part.length <= longestPart && /^[\w.-]*$/.test(part));
}

function harmless(part: string): string {
  // Windows has devices of such names in every folder, and drops a dot at the end.
  const begun = /^(?:(?:con|prn|aux|nul|com\d|lpt\d)?(?:\.|$))/i.test(part) ? `%${part}` : part;
  return isClutter(begun) || begun.endsWith('.') ? `${begun}%` : begun;
}

/** The paths that are in use; those of folders end with a slash. */
export class FileNames {
  private readonly taken = new Map<string, string>();

  add(path: string): void {
    this.taken.set(path.replace(/\/$/, '').toLowerCase(), path);
  }

  /** Takes a path for a document that has no file yet. */
  choose(name: string): string {
    const parts = name.split('/');
    let path = '';
    for (const [i, part] of parts.entries()) {
      const isFolder = i < parts.length - 1;
      path += harmless(part);
      while (!this.isFree(path, isFolder)) path += '%';
      if (isFolder) path += '/';
      this.add(path);
    }
    return path;
  }

  private isFree(path: string, forFolder: boolean): boolean {
    const there = this.taken.get(path.toLowerCase());
    return there === undefined || (forFolder && there === `${path}/`);
  }
}
