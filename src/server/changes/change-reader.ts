/** The queries of the change log, for all APIs. The caller has checked the request. */

import type { Key } from '../../base/ids.js';
import { timelineOmissions } from '../../core/machine/changes/declarations.js';
import { groupIdOf } from '../../core/machine/changes/related-entries.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { type ChangeEntry, keysOfEntry } from '../../core/model/change-entry.js';
import { NACOS_SERVICE_ROOT, SERVICE_ROOT } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import type { CandidateChange, Change, Degradation } from '../../wire/proto/plain-change.js';
import type { ServiceName } from '../registry/indexed-service.js';
import { candidatesOf, type DeclinedService, windowStartOf } from './candidates.js';
import { concernsNamespace } from './reach.js';
import { scan } from './scan.js';
import { searchFor } from './search.js';
import { ServiceDocuments } from './service-documents.js';
import { TimelineView } from './timeline-view.js';
import { type Viewer, visiblePart } from './visibility.js';
import { worstServices } from './worst-services.js';

/** Empty fields and 0 match everything. */
export interface ChangeFilter extends ServiceName {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly key: string;
  readonly kinds: readonly string[];
  readonly author?: string;
  readonly afterId?: number;
  readonly group?: string;
  readonly search?: string;
  /** Counts each action apart, so that the deletions of a large change do not hide behind its publications. */
  readonly maxPerGroup?: number;
}

export interface ChangePage {
  readonly changes: Change[];
  /** The `beforeId` of the next page, or undefined if this is the last. */
  readonly nextBeforeId: number | undefined;
  readonly silent: string[];
  readonly unknownService: boolean;
  readonly notCovered: string[];
}

/** A page ends early once its entries have this many characters, so that it fits in a message. */
const pageCharacters = 512 * 1_024;
/** A search must describe every entry that it examines, so it yields more often and its pages can end early. */
const searchLimits = { perTurn: 256, perPage: 5_000 };

export class ChangeReader {
  private readonly documents: ServiceDocuments;

  constructor(private readonly replica: Pick<Replica, 'machine' | 'members' | 'peerQueries'>) {
    this.documents = new ServiceDocuments(replica);
  }

  /** Returns the entries below `beforeId`, newest first. */
  async list(viewer: Viewer, filter: ChangeFilter, limit: number, beforeId?: number): Promise<ChangePage> {
    const { namespace, service, key, kinds, sinceMs, untilMs, author, afterId = 0, group, maxPerGroup } = filter;
    const relations = service
      ? await this.documents.relations({ services: [{ namespace, service }], sinceMs })
      : undefined;
    const matches = (entry: ChangeEntry): boolean =>
      entry.atMs >= sinceMs &&
      (untilMs === 0 || entry.atMs <= untilMs) &&
      (kinds.length === 0 || kinds.includes(entry.kind)) &&
      (relations ? relations.of(0, entry) !== undefined : namespace === '' || concernsNamespace(entry, namespace)) &&
      (!author || [entry.user, entry.author, entry.commitAuthor].includes(author)) &&
      (!group || groupIdOf(entry) === group) &&
      (key === '' || keysOfEntry(entry).includes(key));
    const changes: Change[] = [];
    const isFound = searchFor(filter.search ?? '');
    let [characters, examined, lastId, more] = [0, 0, 0, false];
    const { changeLog } = this.replica.machine;
    const view = new TimelineView(changeLog, viewer);
    const listed = new Map<string, number>();
    const visit = (stored: ChangeEntry): boolean => {
      if (stored.id <= afterId) return false;
      const entry = matches(stored) && visiblePart(changeLog, stored, viewer);
      // A release must match through a document that the viewer may read.
      if (!entry || !matches(entry)) return true;
      const part = `${groupIdOf(entry)} ${entry.action}`;
      const count = listed.get(part) ?? 0;
      if (maxPerGroup && count >= maxPerGroup) return true;
      more = changes.length >= limit || characters > pageCharacters || examined++ >= searchLimits.perPage;
      if (more) return false;
      lastId = entry.id;
      const change = view.describe(entry);
      if (isFound && !isFound(change)) return true;
      listed.set(part, count + 1);
      characters += JSON.stringify(change).length;
      return changes.push(change) > 0;
    };
    await scan(changeLog.before(beforeId), visit, isFound && searchLimits.perTurn);
    // A program that only reads documents is no registered service. A quota or a restore concerns any name.
    const isInUse = changes.some((change) => change.service !== '' || change.documents.length > 0);
    return {
      changes,
      nextBeforeId: more ? lastId : undefined,
      silent: relations?.silent ?? [],
      unknownService: service !== '' && !isInUse && !this.isKnown(filter),
      notCovered: timelineOmissions,
    };
  }

  private isKnown({ namespace, service }: ServiceName): boolean {
    const { machine } = this.replica;
    return (
      machine.service(namespace, service) !== undefined ||
      machine.changeLog.pointsOf(namespace, service).length > 0 ||
      [SERVICE_ROOT, NACOS_SERVICE_ROOT].some((root) =>
        currentVersion(machine, `${root}${namespace}/${service}` as Key),
      )
    );
  }

  /** Returns the degraded services, the worst first. */
  async degradations(viewer: Viewer, filter: ServiceName): Promise<{ degradations: Degradation[]; silent: string[] }> {
    const worst = await worstServices(this.replica.machine.changeLog, viewer, filter);
    const { lists, silent } = await this.candidates(viewer, worst);
    const degradations = worst.map(({ revision: _revision, ...each }, at) => ({
      ...each,
      candidates: lists[at] ?? [],
    }));
    return { degradations, silent };
  }

  /** Returns one list for each service. */
  async candidates(viewer: Viewer, declined: readonly DeclinedService[]) {
    const lists: CandidateChange[][] = [];
    if (declined.length === 0) return { lists, silent: [] };
    const sinceMs = Math.min(...declined.map(windowStartOf));
    const relations = await this.documents.relations({
      services: declined.map(({ namespace, service }) => ({ namespace, service })),
      sinceMs,
    });
    const recent: ChangeEntry[] = [];
    await scan(this.replica.machine.changeLog.recent(sinceMs, relations.scopes), (entry) => recent.push(entry));
    for (const [at, each] of declined.entries())
      lists.push(await candidatesOf(this.replica, viewer, each, recent, relations, at));
    return { lists, silent: relations.silent };
  }
}
