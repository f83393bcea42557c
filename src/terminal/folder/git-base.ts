/**
 * Uses Git as the merge base of a push. A fresh checkout has no record of the last push, but the cluster knows which
 * commit each version came from.
 */
import { DIRTY_SUFFIX } from '../../base/documents/provenance.js';
import type { GitHead } from '../files/git-history.js';
import type { Differing } from './comparison.js';

/** If the cluster's version came from an earlier commit, the file is the newer side, whatever the last pull recorded. */
export async function withGitBase(differing: readonly Differing[], head: GitHead | undefined): Promise<Differing[]> {
  const isShallow = differing.length > 0 && (await head?.isShallow());
  const earlier = new Map<string, boolean>();
  const result: Differing[] = [];
  for (const each of differing) {
    const { commit: hash = '', publishedAtMs: timeMs = 0 } = each.document ?? {};
    // A missing file proves nothing: another directory of the repository may have published the document.
    // Nor does the commit of a layered document, which may be that of a layer and hide an edit to the own values.
    const isCandidate =
      head &&
      !each.document?.layers &&
      each.file &&
      each.documentChanged &&
      hash !== '' &&
      !hash.endsWith(DIRTY_SUFFIX);
    if (isCandidate && !earlier.has(hash))
      // A shallow clone lacks the history, but a commit that was made after the publication cannot be the older one.
      earlier.set(hash, await (isShallow ? head.supersedes({ hash, timeMs }) : head.contains(hash)));
    result.push(isCandidate && earlier.get(hash) ? { ...each, fileChanged: true, documentChanged: false } : each);
  }
  return result;
}
