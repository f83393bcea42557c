/** The values that layered documents get in an undo. They depend on today's layers, so no stored version has them. */
import { asBuffer } from '../../base/bytes.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { ConfigChange } from '../../core/model/publication.js';
import type { Access } from '../call/access.js';
import type { Step } from './plan.js';

/** Keeps a plan within a message, however many documents use a layer. */
const maxTextBytes = 1_024 * 1_024;

type Merge = Pick<Step, 'remerged' | 'mergedText' | 'mergedSha256'>;

export class Merges {
  private readonly byName = new Map<string, Merge>();
  private textBytes = 0;

  constructor(private readonly call: Access) {}

  /** @param changes the result of a dry run that has passed */
  add(changes: readonly ConfigChange[]): void {
    const { machine, permissions } = this.call;
    for (const { namespace, key, content, restores } of changes) {
      const name = fullName({ namespace, key });
      if (content === 'delete' || !content.source || this.byName.has(name)) continue;
      if (!permissions.allows(need.document('read', namespace, key))) continue;
      const { value, sha256 } = content;
      if (restores && machine.configVersion(namespace, key, restores)?.sha256 === sha256) continue;
      const fits = this.textBytes + value.length <= maxTextBytes;
      if (fits) this.textBytes += value.length;
      this.byName.set(name, {
        remerged: true,
        mergedSha256: sha256,
        mergedText: fits ? asBuffer(value).toString() : undefined,
      });
    }
  }

  /** Returns undefined if the document gets the value of an earlier version. */
  of(document: DocumentName): Merge | undefined {
    return this.byName.get(fullName(document));
  }
}
