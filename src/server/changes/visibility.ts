/**
 * An entry is visible to the callers that may read what it changed. Once its namespace is removed, only administrators
 * see it, because the name may have a new owner.
 */
import { QuorateError } from '../../base/errors.js';
import type { ChangeLogView } from '../../core/machine/changes/change-log.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import { coveredBy } from '../../core/model/config-schema.js';
import { need } from '../../core/model/grant.js';
import type { Permissions } from '../../core/model/permissions.js';
import type { Access } from '../call/access.js';
import { isVisible as isUsageVisible } from '../usage/report.js';
import { policyFields } from './changed-fields.js';

export type Viewer = Pick<Permissions, 'allows'>;

/** Returns the entry without the documents that the viewer may not read, or undefined if nothing is left. */
export function visiblePart(log: ChangeLogView, entry: ChangeEntry, viewer: Viewer): ChangeEntry | undefined {
  const part = readablePart(entry, viewer);
  return part && (viewer.allows(need.admin) || !log.wasRemovedAfter(entry)) ? part : undefined;
}

function readablePart(entry: ChangeEntry, viewer: Viewer): ChangeEntry | undefined {
  if (entry.kind !== 'release') return isVisible(entry, viewer) ? entry : undefined;
  const documents = entry.documents.filter(({ key }) => viewer.allows(need.document('read', entry.namespace, key)));
  return documents.length > 0 ? { ...entry, documents } : undefined;
}

function isVisible(entry: Exclude<ChangeEntry, { kind: 'release' }>, viewer: Viewer): boolean {
  const { namespace } = entry;
  if ('service' in entry) return viewer.allows(need.service('read', namespace, entry.service));
  if ('key' in entry) return viewer.allows(need.document('read', namespace, entry.key));
  if ('pattern' in entry) return viewer.allows(need.some(coveredBy('read', entry)));
  switch (entry.kind) {
    case 'policy':
    case 'freeze':
      if (!viewer.allows(need.some(need.documents('read', namespace, '')))) return false;
      return entry.kind === 'freeze' || policyFields(entry, viewer).length > 0;
    case 'namespace':
      return [need.documents('read', namespace, ''), need.services('read', namespace)].some((each) =>
        viewer.allows(need.some(each)),
      );
    case 'member':
    case 'restore':
      return viewer.allows(need.status);
    case 'quota':
      // A tenant sees the quotas of its data in `quorate usage` too.
      if (entry.scope !== 'namespace' && entry.scope !== 'prefix') return viewer.allows(need.admin);
      return isUsageVisible({ scope: entry.scope, name: entry.name }, viewer, undefined);
    case 'access':
    case 'issuer':
    case 'webhook':
    case 'encryption':
      return viewer.allows(need.admin);
  }
}

/**
 * Returns the visible part of an entry.
 * @throws QuorateError CHANGE_NOT_FOUND, also for a hidden entry, because a denial would name what it changed
 */
export function requireEntry(
  { machine, permissions }: Pick<Access, 'machine' | 'permissions'>,
  id: number,
): ChangeEntry {
  const entry = machine.changeLog.get(id);
  const visible = entry && visiblePart(machine.changeLog, entry, permissions);
  if (visible) return visible;
  throw new QuorateError('CHANGE_NOT_FOUND', `the timeline has no entry ${id} that you may read`, { id: String(id) });
}
