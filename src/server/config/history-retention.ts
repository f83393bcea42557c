/** The leader purges documents that have been deleted for longer than `retention.deletedDocuments`. */

import { QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import type { Log } from '../../base/log.js';
import { freezeError } from '../../core/machine/gate.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { actionsOf } from '../audit/actions.js';
import type { Audit } from '../audit/audit.js';
import { majorityTime, type QueryClocks } from './majority-time.js';
import { type PurgeHost, purge } from './purge.js';

export interface HistoryRetentionOptions {
  readonly replica: Pick<Replica, 'machine' | 'members' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly audit: Pick<Audit, 'note'>;
  readonly log: Log;
  readonly queryClocks: QueryClocks;
  /** If undefined, nothing is purged. */
  readonly retentionMs: number | undefined;
}

/**
 * How many scans for expired deleted documents run per retention period. A scan reads the last version of every deleted
 * document, so long retentions are checked less often.
 */
const roundsPerRetention = 10;
const maxPauseMs = 600_000;

export class HistoryRetention {
  private dueAt = 0;
  private readonly boundary: Boundary;

  constructor(private readonly options: HistoryRetentionOptions) {
    this.boundary = options.replica.faults.boundary('history-retention');
  }

  get isDue(): boolean {
    const { replica, retentionMs } = this.options;
    if (retentionMs === undefined || replica.leadsSinceMs === undefined) return false;
    return performance.now() >= this.dueAt;
  }

  /** Purges expired deleted documents once. Never rejects; failures are retried in a later scan. */
  async round(): Promise<void> {
    const { retentionMs } = this.options;
    if (retentionMs === undefined) return;
    let pauseMs = Math.min(retentionMs / roundsPerRetention, maxPauseMs);
    this.dueAt = Number.POSITIVE_INFINITY;
    await this.boundary.round('purging deleted documents', async () => {
      if (await this.purgeExpired(retentionMs)) pauseMs = 0;
    });
    this.dueAt = performance.now() + pauseMs;
  }

  /** Returns true if more documents remain to be purged. */
  private async purgeExpired(retentionMs: number): Promise<boolean> {
    const { replica, queryClocks, log } = this.options;
    // Use the time that a majority of members agree on. A purge cannot be undone, so one wrong clock must not cause it.
    const nowMs = await majorityTime(replica, queryClocks);
    if (nowMs === undefined) return false;
    try {
      const selects = (name: DocumentName) => !freezeError({ rules: replica.machine.rules, wallMs: nowMs }, [name]);
      const request = { selects, deletedByMs: nowMs - retentionMs, dryRun: false };
      const { documents, versions, more } = await purge(this.host(), request);
      if (documents > 0) log.info({ documents, versions }, 'purged the history of deleted documents');
      return more;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      log.warn({ reason: error.reason }, `failed to purge deleted documents; will retry: ${error.message}`);
      return false;
    }
  }

  private host(): PurgeHost {
    const { replica, audit } = this.options;
    return {
      machine: () => replica.machine,
      isCancelled: () => replica.leadsSinceMs === undefined,
      async submit(command) {
        const submission = await submitAsMember(replica, command);
        const { outcome } = submission;
        if (outcome?.result.kind === 'configPublish')
          for (const action of actionsOf(command)) audit.note({ via: 'member' }, action, 'ok', outcome.revision);
        return submission;
      },
    };
  }
}
